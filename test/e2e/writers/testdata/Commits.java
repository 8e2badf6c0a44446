import firesteel.SafeWrites;
import io.delta.storage.CloseableIterator;
import io.delta.storage.LogStore;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;

/** Races threads for each version of Delta logs. Its arguments are an S3 endpoint, and the directories of the logs. */
public class Commits {
  static final Configuration conf = new Configuration();

  public static void main(String[] args) throws Exception {
    conf.set("fs.s3a.endpoint", args[0]);
    conf.set("fs.s3a.endpoint.region", "us-east-1");
    conf.set("fs.s3a.path.style.access", "true");
    conf.set("fs.s3.impl", "org.apache.hadoop.fs.s3a.S3AFileSystem");
    ExecutorService pool = Executors.newCachedThreadPool();
    for (String dir : List.of(args).subList(1, args.length)) {
      try {
        System.out.println("RESULT " + dir + " " + race(pool, new Path(dir)));
      } catch (Exception e) {
        System.out.println("RESULT " + dir + " " + e);
      }
    }
    System.exit(0);
  }

  static String race(ExecutorService pool, Path dir) throws Exception {
    SparkConf spark = new SparkConf(false);
    SafeWrites.enable(spark);
    LogStore store = (LogStore) Class.forName(spark.get("delta.logStore." + dir.toUri().getScheme() + ".impl"))
        .getConstructor(Configuration.class).newInstance(conf);
    dir.getFileSystem(conf).mkdirs(dir);
    int correct = 0;
    for (int version = 0; version < 10; version++) {
      Path path = new Path(dir, version + ".json");
      List<Callable<String>> writers = new ArrayList<>();
      for (String name : List.of("a", "b", "c")) {
        writers.add(() -> write(store, path, name));
      }
      String winners = "";
      for (Future<String> result : pool.invokeAll(writers)) {
        winners += result.get();
      }
      try (CloseableIterator<String> lines = store.read(path, conf)) {
        correct += lines.next().equals(winners) ? 1 : 0;
      }
    }
    return "correct=" + correct + " files=" + dir.getFileSystem(conf).listStatus(dir).length;
  }

  /** Returns the name if the commit is acknowledged, and "" if Delta would try the next version. */
  static String write(LogStore store, Path path, String name) throws IOException {
    try {
      store.write(path, List.of(name).iterator(), false, conf);
      return name;
    } catch (FileAlreadyExistsException e) {
      return "";
    }
  }
}

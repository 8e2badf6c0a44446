import firesteel.DeltaOnFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;

/** Uses up the inodes of a tmpfs, which is its argument, during a commit. A hard link needs one, unlike a rename. */
public class Links {
  public static void main(String[] args) throws IOException {
    Path log = Files.createDirectories(Path.of(args[0], "table", "_delta_log"));
    Path commit = log.resolve("0".repeat(20) + ".json");
    Configuration conf = new Configuration();
    Iterator<String> lines = Stream.of("{}").peek(line -> fill(Path.of(args[0]))).iterator();
    try {
      new DeltaOnFiles(conf).write(new org.apache.hadoop.fs.Path(commit.toUri()), lines, false, conf);
    } catch (IOException e) {
      System.out.println(e.getMessage());
    }
    System.out.println("FILES " + log.toFile().list().length);
  }

  static void fill(Path dir) {
    try {
      while (true) {
        Files.createTempFile(dir, "filler", "");
      }
    } catch (IOException full) {
      return;
    }
  }
}

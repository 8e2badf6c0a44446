import java.io.IOException;
import java.io.Serializable;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.concurrent.Callable;
import org.apache.spark.BarrierTaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import scala.Function1;
import scala.collection.Iterator;

/** Rounds DIR NAME batch|checkpoint|barrier|stream|local: a job that keeps the journal that journal.go describes. */
public class Rounds {
  private static Path dir;
  private static String name;

  public static void main(String[] args) {
    dir = Paths.get(args[0]);
    name = args[1];
    try {
      run(args[2]);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void run(String mode) throws Exception {
    record("start", place());
    while (!exists("go")) {
      Thread.sleep(100);
    }
    if (mode.equals("stream")) {
      stream();
    } else if (mode.equals("local")) {
      repeat(() -> "-");
    } else {
      try (JavaSparkContext context = new JavaSparkContext()) {
        JavaRDD<Integer> input = input(context, mode);
        repeat(() -> input.map(n -> place()).collect().get(0));
      }
    }
    record("done", place());
  }

  private static JavaRDD<Integer> input(JavaSparkContext context, String mode) {
    JavaRDD<Integer> input = context.parallelize(Collections.singletonList(1), mode.equals("barrier") ? 2 : 1);
    if (mode.equals("checkpoint")) {
      input.rdd().localCheckpoint();
    }
    input.count(); // This stores the checkpoint, and waits for the executor that a barrier stage requires.
    if (!mode.equals("barrier")) {
      return input;
    }
    return input.rdd().barrier().mapPartitions(
        (Function1<Iterator<Integer>, Iterator<Integer>> & Serializable) rows -> {
          BarrierTaskContext.get().barrier();
          return rows;
        }, false, input.classTag()).toJavaRDD();
  }

  private static void repeat(Callable<String> round) throws Exception {
    while (!exists("stop")) {
      record("round", round.call());
      Thread.sleep(1000);
    }
  }

  private static void stream() throws Exception {
    SparkSession spark = SparkSession.builder().getOrCreate();
    MapFunction<Row, String> locate = row -> place();
    VoidFunction2<Dataset<Row>, Long> round =
        (batch, id) -> record("round", batch.map(locate, Encoders.STRING()).collectAsList().get(0));
    StreamingQuery query = spark.readStream().format("rate-micro-batch")
        .option("rowsPerBatch", 1).option("numPartitions", 1).load()
        .writeStream().foreachBatch(round).trigger(Trigger.ProcessingTime(2000))
        .option("checkpointLocation", dir.resolve(name + ".checkpoint").toString()).start();
    while (!exists("stop")) {
      if (query.awaitTermination(200)) {
        throw new IllegalStateException("the stream has stopped");
      }
    }
    query.stop();
    spark.stop();
  }

  private static String place() throws IOException {
    return InetAddress.getLocalHost() + System.getProperty("user.dir");
  }

  private static boolean exists(String file) {
    return Files.exists(dir.resolve(file));
  }

  private static void record(String event, String place) throws IOException {
    String line = event + " 1 " + System.currentTimeMillis() + " " + place + "\n";
    Files.write(dir.resolve(name), line.getBytes(StandardCharsets.UTF_8), StandardOpenOption.APPEND);
  }
}

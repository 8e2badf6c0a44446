import java.io.FileWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.stream.Collectors;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** Has the parts "position" and "other sink" of repeated.py. */
public class Repeated {
  public static void main(String[] args) throws Exception {
    String shared = args[0];
    try (Writer position = new FileWriter("position", true)) {
      position.write(args[1] + ",");
    }
    System.out.println("new: position = " + Files.readAllLines(Paths.get("position")).get(0));
    SparkSession spark = SparkSession.builder().getOrCreate();
    VoidFunction2<Dataset<Row>, Long> save = (batch, id) -> batch.write().mode("append").text(shared + "/copies");
    try {
      spark.readStream().text(shared + "/landing").writeStream().foreachBatch(save)
          .option("checkpointLocation", "batches").trigger(Trigger.AvailableNow()).start().awaitTermination();
      System.out.println("new: other sink = " + spark.read().textFile(shared + "/copies").collectAsList().stream()
          .sorted().collect(Collectors.joining("', '", "['", "']")));
    } catch (IllegalStateException e) {
      System.out.println("new: other sink = " + e.getMessage());
    }
    spark.stop();
  }
}

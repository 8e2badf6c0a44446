import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.SparkSubmit;
import org.apache.spark.deploy.SparkSubmitArguments;
import scala.Option;
import scala.Tuple2;
import scala.collection.immutable.Map$;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Resolves submissions as spark-submit does. Each argument is a file with the conf directory and the arguments of
 * one submission, a line each. FILE.resolved gets its properties.
 */
public final class ResolveSubmissions {
  public static void main(String[] files) throws Exception {
    for (String file : files) {
      List<String> lines = Files.readAllLines(Paths.get(file));
      SparkSubmitArguments parsed = new SparkSubmitArguments(
          CollectionConverters.asScala(lines.subList(1, lines.size())).toList(),
          Map$.MODULE$.<String, String>empty().updated("SPARK_CONF_DIR", lines.get(0)));
      SparkConf conf = new SparkSubmit().prepareSubmitEnvironment(parsed, Option.empty())._3();
      List<String> resolved = new ArrayList<>();
      for (Tuple2<String, String> property : conf.getAll()) {
        resolved.add(property._1() + "=" + property._2());
      }
      Files.write(Paths.get(file + ".resolved"), resolved, StandardCharsets.UTF_8);
    }
  }
}

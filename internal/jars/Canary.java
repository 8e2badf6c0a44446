import java.util.Arrays;

import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;

/** A driver that needs one executor: it has two numbers counted, each by a task. */
public final class Canary {
  public static void main(String[] args) {
    try (JavaSparkContext sc = new JavaSparkContext(new SparkConf())) {
      long n = sc.parallelize(Arrays.asList(1, 2), 2).count();
      if (n != 2) {
        throw new IllegalStateException("2 numbers were counted as " + n);
      }
      System.out.println("counted " + n);
    }
  }
}

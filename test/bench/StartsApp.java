import org.apache.spark.sql.SparkSession;

/** Runs one aggregation over the number of rows in its argument, and prints the time of the query. */
public final class StartsApp {
  public static void main(String[] args) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    long began = System.nanoTime();
    int groups = spark.sql("SELECT pmod(xxhash64(cast(id AS string)), 100) AS bucket, avg(sqrt(id)), min(id) FROM range("
        + Long.parseLong(args[0]) + ") GROUP BY 1").collectAsList().size();
    if (groups != 100) {
      throw new IllegalStateException(groups + " groups");
    }
    System.err.println("QUERY_MS " + (System.nanoTime() - began) / 1_000_000);
    spark.stop();
  }
}

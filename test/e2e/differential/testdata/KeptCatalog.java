import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;

/** Prints the warehouse that TeamCatalog gives to a context. System properties stand for a worker's file. */
public final class KeptCatalog {
  private static final String WAREHOUSE = "spark.sql.warehouse.dir";
  private static final String METASTORE = "hive.metastore.uris";
  private static final String DATABASE = "spark.sql.catalog.spark_catalog.defaultDatabase";
  private static final String IMPLEMENTATION = "spark.sql.catalogImplementation";

  public static void main(String[] names) {
    System.setProperty(WAREHOUSE, "/site");
    report("default", new SparkConf());
    System.setProperty(names[0], "sales");
    report("kept", new SparkConf());
    report("program", new SparkConf().set(WAREHOUSE, "/own"));
    reportOverridden(names[1]);
    System.setProperty("spark.firesteel.catalog", "other");
    report("selected by the site", new SparkConf());
  }

  /** The masters have overridden the site's metastore and database, and the worker's file has the latter too. */
  private static void reportOverridden(String prefix) {
    System.setProperty(prefix + "spark.hadoop." + METASTORE, "thrift://site");
    System.setProperty(prefix + DATABASE, "site");
    System.setProperty(DATABASE, "worker");
    System.setProperty(IMPLEMENTATION, "in-memory");
    reportMetastore("with the catalog", new SparkConf());
    reportMetastore("own warehouse", new SparkConf().set(WAREHOUSE, "/own"));
    reportMetastore("no catalog", new SparkConf().set("spark.firesteel.catalog", "").set(DATABASE, "own"));
  }

  private static void reportMetastore(String name, SparkConf conf) {
    SparkContext context = start(name, conf);
    System.out.println(name + ": " + context.hadoopConfiguration().get(METASTORE, "none") + " "
        + context.conf().get(DATABASE, "none") + " " + context.conf().get(IMPLEMENTATION, "none"));
    context.stop();
  }

  private static void report(String name, SparkConf conf) {
    SparkContext context = start(name, conf);
    System.out.println(name + ": " + context.conf().get(WAREHOUSE));
    context.stop();
  }

  private static SparkContext start(String name, SparkConf conf) {
    return new SparkContext("local", name,
        conf.set("spark.plugins.defaultList", "firesteel.TeamCatalog").set("spark.ui.enabled", "false"));
  }
}

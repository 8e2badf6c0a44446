package firesteel;

import java.sql.SQLException;
import java.util.Set;
import java.util.TreeSet;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.internal.config.ConfigEntry;
import org.apache.spark.sql.hive.HiveUtils$;
import org.apache.spark.sql.internal.SQLConf$;

/** Makes Spark's Hive client reach its metastore through CatalogDriver. */
final class HiveInTurns {
  static final String URL = "javax.jdo.option.ConnectionURL";
  static final String DRIVER = "javax.jdo.option.ConnectionDriverName";
  private static final String POOL = "datanucleus.connectionPoolingType";
  private static final String CACHE = "datanucleus.cache.level2.type";
  private static final String BARRIERS = "spark.sql.hive.metastore.barrierPrefixes";
  private static final String AWAIT = "spark.firesteel.storage.awaitCatalog";

  static {
    SQLConf$.MODULE$.buildConf(AWAIT).internal().stringConf().createWithDefaultFunction(() -> {
      try {
        CatalogDriver.turns.awaitAvailable();
      } catch (SQLException e) {
        // Hive meets and reports Derby's error too.
      }
      return "";
    });
  }

  private HiveInTurns() {}

  /** Changes Spark's settings. CatalogDriver must have its turns. */
  static void configureSpark(SparkConf conf) {
    shareDriver(conf);
    awaitBeforeHiveStarts(conf);
  }

  /** With jars of its own, Hive has a class loader that takes only the listed classes from the driver's. */
  private static void shareDriver(SparkConf conf) {
    if (!conf.get("spark.sql.hive.metastore.jars", "builtin").equals("builtin")) {
      ConfigEntry<?> shared = HiveUtils$.MODULE$.HIVE_METASTORE_SHARED_PREFIXES();
      String prefixes = conf.get(shared.key(), shared.defaultValueString());
      conf.set(shared.key(), prefixes + ",firesteel.Catalog");
    }
  }

  /**
   * Hive replaces the message of any error during its start, so a client would not learn who holds the catalog. Spark
   * reads the list BARRIERS just before that start. This adds an empty item to it, whose evaluation waits.
   */
  private static void awaitBeforeHiveStarts(SparkConf conf) {
    conf.set(BARRIERS, conf.get(BARRIERS, "") + "${" + AWAIT + "}");
  }

  /**
   * Changes Hive's settings, and returns a notice of those that it overrides, or "". A pool would keep the turn, and a
   * cache would hide the changes of other drivers.
   */
  static String configureHive(Configuration conf, String url) {
    Set<String> ignored = new TreeSet<>(conf.getValByRegex("^datanucleus\\.connectionPool\\.").keySet());
    for (String key : new String[] {POOL, POOL + ".nontx", CACHE}) {
      if (!conf.getTrimmed(key, "none").equalsIgnoreCase("none")) {
        ignored.add(key);
      }
      conf.set(key, key.equals(CACHE) ? "none" : "None");
    }
    conf.set(URL, url);
    conf.set(DRIVER, CatalogDriver.class.getName());
    if (ignored.isEmpty()) {
      return "";
    }
    return "Settings not applied: " + String.join(", ", ignored) + ". Drivers take turns at this catalog, so it has no "
        + "connection pool and no cache.";
  }
}

package firesteel;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Driver;
import java.util.Properties;

/**
 * A Derby database that has the tables of Hive's metastore, but no rows. A new catalog is a copy of it, because Derby
 * and Hive would otherwise compile and commit hundreds of statements. TestEmptyCatalog writes it.
 */
final class EmptyCatalog {
  private static final String RESOURCE = "empty-catalog.zip";
  private static final String DERBY_VERSION = "10.16";
  private static final String HIVE_VERSION = "2.3.";
  /** Derby's and Hive's default user, who owns the schema. */
  private static final String USER = "APP";

  private EmptyCatalog() {}

  /** Creates the database that a connection request would create, durably. It does nothing unless the copy fits. */
  static void create(Path database, Driver derby, Properties request) throws IOException {
    try (InputStream copy = open(derby, request)) {
      if (copy != null) {
        CatalogCopy.extract(copy, database);
      }
    }
  }

  /** Returns the database in the format of a CatalogCopy, or null if it does not fit or the class path lacks it. */
  static InputStream open(Driver derby, Properties request) {
    return fits(derby, request) ? EmptyCatalog.class.getResourceAsStream(RESOURCE) : null;
  }

  /** Any other attribute, such as one for encryption or collation, takes effect only when Derby creates a database. */
  private static boolean fits(Driver derby, Properties request) {
    boolean isPlain = request.stringPropertyNames().stream()
        .allMatch(key -> key.matches("databaseName|create|user|password"));
    boolean sameDerby = DERBY_VERSION.equals(derby.getMajorVersion() + "." + derby.getMinorVersion());
    boolean sameUser = USER.equals(request.getProperty("user", USER));
    return isPlain && sameDerby && sameUser && hiveVersion().startsWith(HIVE_VERSION);
  }

  /** Returns the version of the calling thread's Hive, or "" if it has none. */
  private static String hiveVersion() {
    try {
      ClassLoader loader = Thread.currentThread().getContextClassLoader();
      return (String) loader.loadClass("org.apache.hive.common.util.HiveVersionInfo").getMethod("getVersion")
          .invoke(null);
    } catch (ReflectiveOperationException | LinkageError e) {
      return "";
    }
  }
}

package firesteel;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.api.plugin.SparkPlugin;
import org.apache.spark.sql.execution.datasources.jdbc.DriverWrapper;

/**
 * Connects a driver to the team catalog that spark.firesteel.catalog names.
 *
 * <p>It is a Spark plugin, because an application can set the property in its code, after its JVM has started.
 * It reads the catalog's directory with the driver's own account, so the file system decides who is a member.
 */
public final class TeamCatalog implements SparkPlugin, DriverPlugin {
  private static final String PROPERTY = "spark.firesteel.catalog";
  private static final String STORAGE = "FIRESTEEL_STORAGE_DIR";
  private static final String PLUGINS = "spark.plugins.defaultList";
  private static final String IMPLEMENTATION = "spark.sql.catalogImplementation";
  private static final String REDACTION = "spark.redaction.regex";
  private static final String PASSWORD = "javax.jdo.option.ConnectionPassword";
  private static final String DRIVER = "javax.jdo.option.ConnectionDriverName";
  private static final String WAREHOUSE = "firesteel.catalog.warehouse";

  private static boolean driverRegistered;

  @Override
  public DriverPlugin driverPlugin() {
    return this;
  }

  @Override
  public ExecutorPlugin executorPlugin() {
    return null;
  }

  @Override
  public Map<String, String> init(SparkContext context, PluginContext unused) {
    SparkConf conf = context.conf();
    List<String> plugins = new ArrayList<>(Arrays.asList(conf.get(PLUGINS, "").trim().split("\\s*,\\s*")));
    plugins.removeAll(Arrays.asList(TeamCatalog.class.getName(), "")); // executors do not have this class
    if (plugins.isEmpty()) {
      conf.remove(PLUGINS);
    } else {
      conf.set(PLUGINS, String.join(",", plugins));
    }
    String name = conf.get(PROPERTY, "").trim();
    if (!name.isEmpty()) {
      select(name, conf, context.hadoopConfiguration());
    }
    return Collections.emptyMap();
  }

  private static RuntimeException failure(String message) {
    return new IllegalArgumentException(message + ". See docs/user-guide/storage.md.");
  }

  private static void select(String name, SparkConf conf, Configuration hadoop) {
    if (!name.matches("[A-Za-z][\\w-]{0,62}")) {
      throw failure("invalid " + PROPERTY + " \"" + name + "\": use the name that clusterd create-catalog was given");
    }
    if (!conf.get(IMPLEMENTATION, "hive").equals("hive")) {
      throw failure(PROPERTY + " cannot be combined with " + IMPLEMENTATION + "=" + conf.get(IMPLEMENTATION));
    }
    if (ClassLoader.getSystemResource("org/apache/hadoop/hive/conf/HiveConf.class") == null) {
      throw failure("team catalog " + name + " not available: this Spark installation has no Hive support");
    }
    String root = System.getenv(STORAGE);
    if (root == null || root.isEmpty()) {
      throw failure("team catalog " + name + " not found: the driver has no storage directory with catalogs. In "
          + "client mode, run clusterctl env again while a worker is running");
    }
    Path dir = Paths.get(root, "catalogs", name);
    Configuration site = read(name, dir);
    hadoop.set("hive.metastore.uris", ""); // a metastore of the site would take precedence
    for (Map.Entry<String, String> entry : site) {
      hadoop.set(entry.getKey(), entry.getValue());
    }
    registerDriver(name, dir.resolve("postgresql.jar"), hadoop);
    Path warehouse = Paths.get(root).resolve(site.get(WAREHOUSE, "groups/" + name + "/warehouse"));
    conf.set("spark.sql.warehouse.dir", "file:" + warehouse).set(IMPLEMENTATION, "hive");
    // The Spark UI and the event log list Hadoop's properties. Spark's default pattern covers the password.
    if (conf.contains(REDACTION) && !Pattern.compile(conf.get(REDACTION)).matcher(PASSWORD).find()) {
      conf.set(REDACTION, "ConnectionPassword|" + conf.get(REDACTION));
    }
  }

  /** Returns the Hive settings of a catalog. */
  private static Configuration read(String name, Path dir) {
    Configuration site = new Configuration(false);
    try {
      site.addResource(new ByteArrayInputStream(Files.readAllBytes(dir.resolve("hive-site.xml"))));
    } catch (NoSuchFileException e) {
      throw failure("team catalog " + name + " not found in " + dir.getParent() + ": correct " + PROPERTY
          + ", or ask an administrator to run clusterd create-catalog. In client mode, this host must mount that "
          + "directory");
    } catch (AccessDeniedException e) {
      String notice = System.getenv("FIRESTEEL_STORAGE_NOTICE");
      throw failure("permission denied for team catalog " + name + ": only members of its group can use it. "
          + (notice != null ? notice : "Ask an administrator to add you. In client mode, the login account "
              + System.getProperty("user.name") + " must be in the Unix group of " + dir));
    } catch (IOException e) {
      throw failure("team catalog " + name + " not readable: " + e);
    }
    if (site.get("javax.jdo.option.ConnectionURL") == null && site.get("hive.metastore.uris") == null) {
      throw failure("team catalog " + name + " is invalid: hive-site.xml in " + dir + " names no database");
    }
    return site;
  }

  /** Makes the catalog's JDBC driver available to Hive, unless the class path has one. */
  private static synchronized void registerDriver(String name, Path jar, Configuration hadoop) {
    String driver = hadoop.get(DRIVER, "");
    if (driver.isEmpty() || ClassLoader.getSystemResource(driver.replace('.', '/') + ".class") != null) {
      return;
    }
    try {
      if (!driverRegistered) {
        // DriverManager hides a driver from callers that cannot load its class. They can load Spark's wrapper.
        ClassLoader loader = new URLClassLoader(new URL[] {jar.toUri().toURL()});
        Driver instance = (Driver) loader.loadClass(driver).getConstructor().newInstance();
        DriverManager.registerDriver(new DriverWrapper(instance));
        driverRegistered = true;
      }
    } catch (IOException | ReflectiveOperationException | SQLException e) {
      throw failure("JDBC driver of team catalog " + name + " not loaded from " + jar + " (" + e
          + "): ask an administrator to run clusterd create-catalog again");
    }
    // Hive's connection pool only instantiates this class, and then asks DriverManager.
    hadoop.set(DRIVER, TeamCatalog.class.getName());
  }
}

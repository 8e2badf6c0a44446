import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import org.apache.spark.internal.config.ConfigEntry;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.internal.SQLConf$;

/**
 * Prints what Spark's JVM client and JDBC driver see of a server, as lines "SEEN NAME: VALUE". Arguments: the URL,
 * another URL, and "list" to print for each SQL property whether it is static.
 */
public class ConnectClients {
  public static void main(String[] args) throws Exception {
    SparkSession spark = org.apache.spark.sql.connect.SparkSession.builder().remote(args[0]).create();
    System.out.println("SEEN JVM spark.site.fromUrl: " + spark.conf().get("spark.site.fromUrl", "None"));
    System.out.println("SEEN JDBC time zone: " + timeZone(args[0]));
    System.out.println("SEEN JDBC with other values: " + timeZone(args[1]));
    if (args.length > 2) {
      Class.forName("org.apache.spark.sql.hive.HiveUtils$");
      Class.forName("org.apache.spark.sql.connect.config.Connect$");
      for (ConfigEntry<?> entry : SQLConf$.MODULE$.getConfigEntries()) {
        System.out.println("STATIC " + entry.key() + " " + SQLConf$.MODULE$.isStaticConfigKey(entry.key()));
      }
    }
    System.exit(0);
  }

  private static String timeZone(String url) {
    try (Connection connection = DriverManager.getConnection("jdbc:" + url);
        ResultSet rows = connection.createStatement().executeQuery("values (current_timezone())")) {
      rows.next();
      return rows.getString(1);
    } catch (Exception e) {
      return e.toString().split("\n")[0];
    }
  }
}

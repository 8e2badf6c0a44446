import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;

/** Prints the result of a query through Spark's JDBC driver. Arguments: the URL and the query. */
public class ConnectJdbc {
  public static void main(String[] args) throws Exception {
    try (Connection connection = DriverManager.getConnection(args[0]);
        ResultSet rows = connection.createStatement().executeQuery(args[1])) {
      rows.next();
      System.out.println("JDBC " + rows.getLong(1));
    }
    System.exit(0);
  }
}

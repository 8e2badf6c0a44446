import java.io.File;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;

/** Does through JDBC what increment does in steps.py. Usage: URL STOP_FILE */
public class Steps {
  public static void main(String[] args) throws Exception {
    try (Connection connection = DriverManager.getConnection(args[0]);
        Statement statement = connection.createStatement()) {
      statement.execute("DECLARE step = 0");
      int step;
      do {
        statement.execute(
            "SET VAR step = (SELECT step + length(reflect('java.lang.Thread', 'sleep', 3000L)) - 3 FROM VALUES 0)");
        ResultSet rows = statement.executeQuery("SELECT step FROM VALUES 0");
        rows.next();
        step = rows.getInt(1);
        System.out.println("STEP " + step);
      } while (!new File(args[1]).exists());
      System.out.println("LAST " + step);
    }
    System.exit(0);
  }
}

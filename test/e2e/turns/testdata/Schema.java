import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Responds with the columns, keys and numbers of rows of the tables in a Derby database, whose path is its first
 * argument. With a second argument, it first deletes all rows.
 */
public final class Schema {
  private static final String SCHEMA = "APP";
  private static final String VIOLATES_FOREIGN_KEY = "23503";

  public static void main(String[] args) throws SQLException {
    TreeSet<String> facts = new TreeSet<>();
    try (Connection db = DriverManager.getConnection("jdbc:derby:" + args[0])) {
      List<String> tables = rows(db.getMetaData().getTables(null, SCHEMA, null, null), "TABLE_NAME");
      List<String> filled = new ArrayList<>(args.length > 1 ? tables : List.of());
      while (!filled.isEmpty()) {
        filled.removeIf(table -> clear(db, table));
      }
      for (String table : tables) {
        List<String> parts = rows(db.createStatement().executeQuery("SELECT count(*) AS N FROM " + quote(table)), "N");
        parts.addAll(rows(db.getMetaData().getColumns(null, SCHEMA, table, null), "COLUMN_NAME", "TYPE_NAME",
            "COLUMN_SIZE", "IS_NULLABLE"));
        parts.addAll(rows(db.getMetaData().getIndexInfo(null, SCHEMA, table, false, true), "COLUMN_NAME", "NON_UNIQUE"));
        parts.addAll(rows(db.getMetaData().getImportedKeys(null, SCHEMA, table), "FKCOLUMN_NAME", "PKTABLE_NAME"));
        parts.forEach(part -> facts.add(table + ":" + part));
      }
    }
    try {
      DriverManager.getConnection("jdbc:derby:;shutdown=true");
    } catch (SQLException e) { // Derby reports its success with an exception
      System.out.println("OK " + String.join(";", facts));
    }
  }

  private static String quote(String name) {
    return '"' + name + '"';
  }

  /** Reports false if the rows of another table must be deleted first. */
  private static boolean clear(Connection db, String table) {
    try {
      db.createStatement().execute("DELETE FROM " + quote(table));
      return true;
    } catch (SQLException e) {
      if (VIOLATES_FOREIGN_KEY.equals(e.getSQLState())) {
        return false;
      }
      throw new IllegalStateException(e);
    }
  }

  private static List<String> rows(ResultSet result, String... columns) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (result) {
      while (result.next()) {
        List<String> values = new ArrayList<>();
        for (String column : columns) {
          values.add(result.getString(column));
        }
        rows.add(String.join(",", values));
      }
    }
    return rows;
  }
}

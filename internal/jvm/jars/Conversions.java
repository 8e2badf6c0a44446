package firesteel;

import java.util.Map;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.rules.RuleExecutor;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;

/**
 * Changes the mark of a table that a user converts to Delta Lake. Delta Lake itself leaves a marked table unchanged,
 * since it already has that format. Also labels the directory of real Parquet files, see DirectoryFormats.
 *
 * <p>CONVERT TO DELTA and DeltaTable.convertToDelta run the same command, but only the statement has a plan that a rule
 * could replace. The command always looks up its table or path in the session catalog. So TableLookups passes each
 * lookup to this class, which recognizes that of the command.
 */
final class Conversions {
  private static final String COMMAND = "org.apache.spark.sql.delta.commands.ConvertToDeltaCommandBase";

  private final SparkSession session;

  Conversions(SparkSession session) {
    this.session = session;
  }

  /** Prepares the table or the path of a lookup if it is the target of the command. */
  void prepare(Identifier name) {
    if (!isTargetOfCommand()) {
      return;
    }
    // The namespace of a path is its format. The command converts no path with the format delta.
    if (!TablePlans.isPath(name)) {
      prepareTable(name);
    } else if (String.join(".", name.namespace()).equalsIgnoreCase("parquet")) {
      prepareDirectory(new Path(name.name()));
    }
  }

  /**
   * Reports whether the current lookup is that of the command's target. The command makes it directly or through the
   * analyzer. The tables of a view are in a nested analysis, and this class makes lookups of its own.
   */
  private static boolean isTargetOfCommand() {
    int analyses = 0;
    int lookups = 0;
    for (StackTraceElement frame : new Throwable().getStackTrace()) {
      if (isCall(frame, COMMAND, "resolveConvertTarget")) {
        return analyses <= 1 && lookups == 1;
      }
      if (isCall(frame, RuleExecutor.class.getName(), "execute")) {
        analyses++;
      }
      if (isCall(frame, Conversions.class.getName(), "prepare")) {
        lookups++;
      }
    }
    return false;
  }

  private static boolean isCall(StackTraceElement frame, String className, String method) {
    return frame.getClassName().equals(className) && frame.getMethodName().equals(method);
  }

  /**
   * Labels a directory of Parquet files. Rejects a marked table's directory, because only in stock Spark would the
   * command set the types of its partition columns. Also rejects a partition of any Delta table, since that has the
   * files of deleted rows too.
   */
  private void prepareDirectory(Path dir) {
    DirectoryFormats formats = new DirectoryFormats(session);
    if (!formats.isTable(dir)) {
      new DeltaDirectories(session).checkParquetSource(dir);
      formats.label(dir);
    } else if (DeltaTables.markAt(dir, session) == Mark.PARQUET) {
      throw FormatChanges.rejected(dir);
    }
  }

  /** Converts a marked table, or labels the directory of a table that the command can convert. */
  private void prepareTable(Identifier name) {
    TableCatalog catalog = DeltaTables.catalogOf(session);
    try {
      Table table = catalog.loadTable(name);
      Map<String, String> properties = table.properties();
      boolean isConvertible = properties.getOrDefault(TableCatalog.PROP_PROVIDER, "").matches("(?i)parquet|hive");
      if (Mark.of(table) == Mark.PARQUET) {
        catalog.alterTable(name, TableChange.setProperty(Mark.PROPERTY, Mark.CONVERTED.value));
      } else if (isConvertible) {
        new DirectoryFormats(session).label(new Path(properties.get(TableCatalog.PROP_LOCATION)));
      }
    } catch (NoSuchTableException e) {
      // The command's own lookup follows, and reports this error.
    }
  }
}

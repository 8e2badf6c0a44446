package firesteel;

import java.lang.reflect.Field;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.optimizer.Optimizer;
import org.apache.spark.sql.catalyst.rules.RuleExecutor;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.execution.datasources.v2.V2SessionCatalog;

/**
 * Changes the mark of a table that a user converts to Delta Lake. Delta Lake itself leaves a marked table unchanged,
 * since it already has that format.
 *
 * <p>CONVERT TO DELTA and DeltaTable.convertToDelta run the same command, but only the statement has a plan that a rule
 * could replace. The command always looks up its table or path in the session catalog. So this class takes the place of
 * Spark's own catalog behind Delta Lake's, and recognizes that lookup.
 */
final class Conversions extends V2SessionCatalog {
  private static final String COMMAND = "org.apache.spark.sql.delta.commands.ConvertToDeltaCommandBase";
  /** The name that Scala gives to the optimizer's field. */
  private static final String MANAGER = "org$apache$spark$sql$catalyst$optimizer$Optimizer$$catalogManager";

  private final SparkSession session;

  private Conversions(SparkSession session) {
    super(session.sessionState().catalog());
    this.session = session;
  }

  /**
   * Installs the class in a session while Spark builds its analyzer, which precedes any use of its catalogs. Only the
   * optimizer can provide the catalog manager at that time.
   */
  static void install(SparkSession session) {
    try {
      Object manager = Optimizer.class.getField(MANAGER).get(session.sessionState().optimizer());
      Field catalog = manager.getClass().getDeclaredField("defaultSessionCatalog");
      catalog.setAccessible(true);
      catalog.set(manager, new Conversions(session));
    } catch (ReflectiveOperationException e) {
      throw ScalaValues.unsupported(e);
    }
  }

  /** Loads a table, and first converts it if it is the target of the command. */
  @Override
  public Table loadTable(Identifier name) {
    if (!isTargetOfCommand()) {
      return super.loadTable(name);
    }
    // The namespace of a path is its format. The command converts no path with the format delta.
    boolean isPath = name.name().contains(Path.SEPARATOR);
    if (!isPath) {
      convert(name);
    } else if (String.join(".", name.namespace()).equalsIgnoreCase("parquet")) {
      checkDirectory(new Path(name.name()));
    }
    return super.loadTable(name);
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
      if (isCall(frame, Conversions.class.getName(), "loadTable")) {
        lookups++;
      }
    }
    return false;
  }

  private static boolean isCall(StackTraceElement frame, String className, String method) {
    return frame.getClassName().equals(className) && frame.getMethodName().equals(method);
  }

  /**
   * Rejects the directory of a marked table, whose partitions would get their types from the command in stock Spark.
   * Also rejects a partition of any Delta table, since it has the files of deleted rows too.
   */
  private void checkDirectory(Path dir) {
    DirectoryFormats formats = new DirectoryFormats(session);
    if (!formats.isTable(dir)) {
      new DeltaDirectories(session).checkParquetSource(dir);
      formats.labelBeforeConversion(dir);
    } else if (DeltaTables.markAt(dir, session) == Mark.PARQUET) {
      throw FormatChanges.rejected(dir);
    }
  }

  private void convert(Identifier name) {
    TableCatalog catalog = DeltaTables.catalogOf(session);
    try {
      Table table = catalog.loadTable(name);
      String location = table.properties().get(TableCatalog.PROP_LOCATION);
      if (Mark.of(table) == Mark.PARQUET) {
        catalog.alterTable(name, TableChange.setProperty(Mark.PROPERTY, Mark.CONVERTED.value));
      } else if (location != null) { // a view has none
        new DirectoryFormats(session).labelBeforeConversion(new Path(location));
      }
    } catch (NoSuchTableException e) {
      // The command's own lookup follows, and reports this error.
    }
  }
}

package firesteel;

import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.SubqueryAlias;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.rules.RuleExecutor;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;

/**
 * Removes the mark of DefaultTables from a table that a user converts to Delta Lake. Delta Lake itself leaves such a
 * table unchanged, since it already has that format.
 *
 * <p>CONVERT TO DELTA and DeltaTable.convertToDelta run the same command, but only the statement has a plan that a rule
 * could replace. The command always passes the name of its table to the analyzer, so this rule recognizes that call.
 */
final class Conversions extends Rule<LogicalPlan> {
  private static final String COMMAND = "org.apache.spark.sql.delta.commands.ConvertToDeltaCommandBase";

  private final SparkSession session;

  Conversions(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan instanceof SubqueryAlias && isCalledByCommand()) {
      unmark(identifierOf((SubqueryAlias) plan));
    }
    List<Path> paths = DeltaDirectories.parquetPaths(plan);
    if (paths.size() == 1 && isCalledByCommand()) {
      convertDirectory(paths.get(0));
    }
    return plan;
  }

  /** Rejects a partition of a Delta table, since it also has the files of deleted rows. */
  private void convertDirectory(Path dir) {
    DeltaDirectories directories = new DeltaDirectories(session);
    if (directories.hasLog(dir)) {
      unmark(Identifier.of(new String[] {"delta"}, dir.toString()));
    } else {
      directories.checkParquetSource(dir);
    }
  }

  /** Reports whether the command has called the analyzer directly. Views and Delta logs cause nested analyses. */
  private static boolean isCalledByCommand() {
    int analyses = 0;
    for (StackTraceElement frame : new Throwable().getStackTrace()) {
      if (isCall(frame, COMMAND, "isCatalogTable")) {
        return analyses == 1;
      }
      if (isCall(frame, RuleExecutor.class.getName(), "execute")) {
        analyses++;
      }
    }
    return false;
  }

  private static boolean isCall(StackTraceElement frame, String className, String method) {
    return frame.getClassName().equals(className) && frame.getMethodName().equals(method);
  }

  /** Only a temporary view has no database. The command then converts the table that the view hides. */
  private Identifier identifierOf(SubqueryAlias target) {
    List<Object> qualifier = ScalaValues.toList(ScalaValues.call(target.identifier(), "qualifier"));
    String database = session.sessionState().catalog().getCurrentDatabase();
    if (!qualifier.isEmpty()) {
      database = (String) qualifier.get(qualifier.size() - 1);
    }
    return Identifier.of(new String[] {database}, target.alias());
  }

  private void unmark(Identifier table) {
    TableCatalog catalog = (TableCatalog) ScalaValues.call(session.sessionState().catalogManager(), "v2SessionCatalog");
    try {
      if (DefaultTables.isMarked(catalog.loadTable(table))) {
        catalog.alterTable(table, TableChange.setProperty(DefaultTables.MARK, "false"));
      }
    } catch (NoSuchTableException e) {
      // The command loads the table next, and reports this error.
    }
  }
}

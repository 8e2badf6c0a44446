package firesteel;

import java.util.Optional;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.SaveIntoDataSourceCommand;

/**
 * Checks a statement that replaces a table with a Delta table, since the result in stock Spark depends on the Mark of
 * the old table. OverwriteMarks handles the opposite change.
 *
 * <p>The rule runs once for each statement, after Spark has resolved it.
 */
final class FormatChanges extends Rule<LogicalPlan> {
  private final SparkSession session;

  FormatChanges(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan instanceof SaveIntoDataSourceCommand) {
      checkSave((SaveIntoDataSourceCommand) plan);
    }
    if (!TablePlans.replaces(plan) || !plan.resolved()) {
      return plan;
    }
    TableSpec spec = (TableSpec) plan.productElement(TablePlans.SPEC);
    if (!TablePlans.usesDelta(spec, session.sessionState().conf()) || Mark.isSpecifiedIn(spec.properties())) {
      return plan;
    }
    return TablePlans.existingTable(plan).map(table -> withMarkOf(table, plan, spec)).orElse(plan);
  }

  /** Returns a plan that gives the new table the mark that follows from the old table's. */
  private static LogicalPlan withMarkOf(Table table, LogicalPlan plan, TableSpec spec) {
    boolean keepsProperties = TablePlans.hasQuery(plan) && Overwrites.isFromSaveAsTable(plan);
    if (keepsProperties && Mark.of(table) == Mark.PARQUET) {
      throw rejected(table.name());
    }
    Mark mark = Mark.of(table).afterReplace();
    if (keepsProperties || mark == Mark.DELTA) {
      return plan;
    }
    return ScalaValues.with(plan, TablePlans.SPEC, TablePlans.withMark(spec, mark));
  }

  /** Returns the error for a statement that would replace a marked table with a new Delta table in stock Spark. */
  static RuntimeException rejected(Object table) {
    return new IllegalArgumentException("Statement changes the format: " + table + " was saved without a format, so "
        + "stock Spark would begin a new Delta table in its place. To keep its columns, properties and history, first "
        + "run CONVERT TO DELTA with the table's name. To discard them, first drop the table, and delete its directory "
        + "if that remains. " + DefaultFormat.MANUAL);
  }

  private void checkSave(SaveIntoDataSourceCommand save) {
    Optional<Path> dir = DeltaDirectories.deltaPathOf(save);
    boolean overwritesDelta = dir.isPresent() && save.mode() == SaveMode.Overwrite;
    if (overwritesDelta && DeltaTables.markAt(dir.get(), session) == Mark.PARQUET) {
      throw rejected(dir.get());
    }
  }
}

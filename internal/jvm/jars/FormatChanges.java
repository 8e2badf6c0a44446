package firesteel;

import java.util.Optional;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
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
    boolean writesDelta = TablePlans.providerOf(spec, session.sessionState().conf()).equalsIgnoreCase("delta");
    if (!writesDelta || Mark.isSpecifiedIn(spec.properties())) {
      return plan;
    }
    ResolvedIdentifier name = (ResolvedIdentifier) plan.productElement(TablePlans.NAME);
    Table table;
    try {
      table = ((TableCatalog) name.catalog()).loadTable(name.identifier());
    } catch (NoSuchTableException e) { // a new table gets the properties of the plan
      return plan;
    }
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
        + "run CONVERT TO DELTA with the table's name. To discard them, first drop the table. " + DefaultFormat.MANUAL);
  }

  private void checkSave(SaveIntoDataSourceCommand save) {
    Optional<Path> dir = DeltaDirectories.deltaPathOf(save);
    boolean overwritesDelta = dir.isPresent() && save.mode() == SaveMode.Overwrite;
    if (overwritesDelta && DeltaTables.markAt(dir.get(), session) == Mark.PARQUET) {
      throw rejected(dir.get());
    }
  }
}

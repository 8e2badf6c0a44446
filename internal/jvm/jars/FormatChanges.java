package firesteel;

import java.util.Arrays;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.analysis.ResolvedTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.SetTableProperties;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.execution.datasources.SaveIntoDataSourceCommand;

/**
 * Keeps the Mark of an overwritten table in line with what that table would be in stock Spark. There, an overwrite
 * changes a table to the writer's format.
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
    if (!TablePlans.providerOf(spec, session.sessionState().conf()).equalsIgnoreCase("delta")) {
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
    return keepsProperties ? withMarkOfWriter(plan, spec, table) : withMarkOfHistory(plan, spec, table);
  }

  /** Returns the error for a statement that would replace a marked table with a new Delta table in stock Spark. */
  static RuntimeException rejected(Object table) {
    return new IllegalArgumentException("Statement changes the format: " + table + " was saved without a format, so "
        + "stock Spark would begin a new Delta table in its place. To keep its columns, properties and history, first "
        + "run CONVERT TO DELTA with the table's name. To discard them, first drop the table. " + DefaultFormat.MANUAL);
  }

  private void checkSave(SaveIntoDataSourceCommand save) {
    String path = ScalaValues.toOptions(save.options()).get("path");
    boolean writesDelta = path != null && ScalaValues.isA(save.dataSource(), "DeltaDataSource");
    boolean overwrites = save.mode() == SaveMode.Overwrite;
    if (writesDelta && overwrites && DeltaTables.markAt(new Path(path), session) == Mark.PARQUET) {
      throw rejected(path);
    }
  }

  /** Returns a REPLACE that keeps the mark of a converted table. It replaces the properties, but not the history. */
  private static LogicalPlan withMarkOfHistory(LogicalPlan replace, TableSpec spec, Table table) {
    if (Mark.of(table) != Mark.CONVERTED || Mark.isSpecifiedIn(spec.properties())) {
      return replace;
    }
    return ScalaValues.with(replace, TablePlans.SPEC, TablePlans.withMark(spec, Mark.CONVERTED));
  }

  /**
   * Returns a plan that marks a table if necessary, and then overwrites it. Delta Lake keeps the properties in such an
   * overwrite, and Spark runs the commands of a union in order. The overwrite comes last, so that restoring the version
   * before the latest undoes it.
   */
  private static LogicalPlan withMarkOfWriter(LogicalPlan overwrite, TableSpec spec, Table table) {
    boolean writesParquet = Mark.in(spec.properties()) == Mark.PARQUET;
    boolean replacesParquet = Mark.of(table) == Mark.PARQUET;
    if (replacesParquet && !writesParquet) {
      throw rejected(table.name());
    }
    if (writesParquet == replacesParquet || Overwrites.selectsRows(overwrite)) {
      return overwrite;
    }
    ResolvedIdentifier name = (ResolvedIdentifier) overwrite.productElement(TablePlans.NAME);
    ResolvedTable target = ResolvedTable.create((TableCatalog) name.catalog(), name.identifier(), table);
    LogicalPlan mark = ScalaValues.create(SetTableProperties.class, Arrays.asList(target, spec.properties()));
    Object commands = ScalaValues.toSeq(Arrays.asList(mark, overwrite));
    return ScalaValues.create(Union.class, Arrays.asList(commands, false, false));
  }
}

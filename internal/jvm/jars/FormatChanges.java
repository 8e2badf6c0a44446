package firesteel;

import java.util.Arrays;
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

/**
 * Keeps the Mark of a replaced table in line with what that table would be in stock Spark. There, an overwrite with
 * saveAsTable changes a table to the writer's format.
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

  /** Returns a REPLACE that keeps the mark of a converted table. It replaces the properties, but not the history. */
  private static LogicalPlan withMarkOfHistory(LogicalPlan replace, TableSpec spec, Table table) {
    if (Mark.of(table) != Mark.CONVERTED || Mark.isSpecifiedIn(spec.properties())) {
      return replace;
    }
    return ScalaValues.with(replace, TablePlans.SPEC, TablePlans.withMark(spec, Mark.CONVERTED));
  }

  /**
   * Returns a plan that overwrites a Delta table and then changes its mark, if necessary. Delta Lake keeps the
   * properties in such an overwrite. Spark runs the commands of a union in order, and stops at the first that fails.
   */
  private LogicalPlan withMarkOfWriter(LogicalPlan overwrite, TableSpec spec, Table table) {
    boolean writesParquet = Mark.in(spec.properties()) == Mark.PARQUET;
    boolean replacesParquet = Mark.of(table) == Mark.PARQUET;
    if (writesParquet == replacesParquet || Overwrites.selectsRows(overwrite)) {
      return overwrite;
    }
    if (replacesParquet) {
      Overwrites.checkChangeToDelta(overwrite, table, session.sessionState().conf());
    }
    ResolvedIdentifier name = (ResolvedIdentifier) overwrite.productElement(TablePlans.NAME);
    ResolvedTable target = ResolvedTable.create((TableCatalog) name.catalog(), name.identifier(), table);
    Mark mark = writesParquet ? Mark.PARQUET : Mark.CONVERTED;
    Object properties = mark.putIn(spec.properties());
    LogicalPlan change = ScalaValues.create(SetTableProperties.class, Arrays.asList(target, properties));
    Object commands = ScalaValues.toSeq(Arrays.asList(overwrite, change));
    return ScalaValues.create(Union.class, Arrays.asList(commands, false, false));
  }
}

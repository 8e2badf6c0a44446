package firesteel;

import java.util.Arrays;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.analysis.ResolvedTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.ReplaceTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.SetTableProperties;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;

/**
 * Keeps the mark of DefaultTables in line with the format that a table would have in stock Spark. There, an overwrite
 * with saveAsTable changes a table to the writer's format, and no RESTORE changes it back to Parquet.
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
    if (plan.nodeName().equals("RestoreTableCommand")) {
      checkRestore((Table) ScalaValues.call(plan, "sourceTable"));
    }
    boolean replacesTable = plan instanceof ReplaceTableAsSelect && plan.resolved();
    return replacesTable && Overwrites.isFromSaveAsTable(plan) ? withMarkOfWriter(plan) : plan;
  }

  /** Rejects a version that has the mark if its table has lost it, since RESTORE also restores the properties. */
  private static void checkRestore(Table version) {
    Object current = ScalaValues.call(ScalaValues.call(version, "deltaLog"), "unsafeVolatileSnapshot");
    Object properties = ScalaValues.call(ScalaValues.call(current, "metadata"), "configuration");
    if (DefaultTables.isMarked(version) && !DefaultTables.isMarkedIn(properties)) {
      throw new IllegalArgumentException("Version precedes the conversion: it would give " + version.name()
          + " the rules of Parquet again. Choose a later version from DESCRIBE HISTORY. To restore this one, first set "
          + "the table property " + DefaultTables.MARK + " to true. " + DefaultFormat.MANUAL);
    }
  }

  /**
   * Returns a plan that overwrites a Delta table and then changes its mark, if necessary. Delta Lake keeps the
   * properties in such an overwrite. Spark runs the commands of a union in order, and stops at the first that fails.
   */
  private LogicalPlan withMarkOfWriter(LogicalPlan overwrite) {
    TableSpec spec = (TableSpec) overwrite.productElement(TablePlans.SPEC);
    boolean writesDelta = spec.provider().exists("delta"::equalsIgnoreCase);
    if (!writesDelta || Overwrites.selectsRows(overwrite)) {
      return overwrite;
    }
    ResolvedIdentifier name = (ResolvedIdentifier) overwrite.productElement(TablePlans.NAME);
    TableCatalog catalog = (TableCatalog) name.catalog();
    Table table;
    try {
      table = catalog.loadTable(name.identifier());
    } catch (NoSuchTableException e) { // a new table gets the properties of the plan
      return overwrite;
    }
    boolean needsMark = DefaultTables.isMarkedIn(spec.properties());
    if (DefaultTables.isMarked(table) == needsMark) {
      return overwrite;
    }
    if (!needsMark) {
      Overwrites.checkChangeToDelta(overwrite, table, session.sessionState().conf());
    }
    Object properties = needsMark ? spec.properties() : DefaultTables.unmark(spec.properties());
    ResolvedTable target = ResolvedTable.create(catalog, name.identifier(), table);
    LogicalPlan change = ScalaValues.create(SetTableProperties.class, Arrays.asList(target, properties));
    Object commands = ScalaValues.toSeq(Arrays.asList(overwrite, change));
    return ScalaValues.create(Union.class, Arrays.asList(commands, false, false));
  }
}

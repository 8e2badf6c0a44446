package firesteel;

import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.AddColumns;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.trees.TreePattern;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.internal.SQLConf;
import scala.runtime.BoxedUnit;

/**
 * Marks the Delta tables that were created without a format, and adapts the statements that change them. Stock Spark
 * would have created them as Parquet, so a statement must give that result or fail. Any other Delta table follows Delta
 * Lake's own rules.
 */
final class DefaultTables extends Rule<LogicalPlan> {
  /** A table property. Tables store it, so its name must not change. */
  static final String MARK = "firesteel.defaultFormat";
  /** The position of the properties in TableSpec. */
  private static final int PROPERTIES_OF_SPEC = 0;

  private final SparkSession session;

  DefaultTables(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan instanceof Union && !plan.resolved()) { // a statement can have several INSERTs
      return plan.mapChildren(this::apply);
    }
    if (plan instanceof InsertIntoStatement) {
      return Overwrites.ofPartition((InsertIntoStatement) plan, session);
    }
    if (plan instanceof AddColumns) {
      return PartitionColumns.keepLast((AddColumns) plan);
    }
    return TableCopies.adapt(plan, session);
  }

  /** Returns the definition of a new table with the mark. */
  static TableSpec mark(TableSpec spec) {
    return ScalaValues.with(spec, PROPERTIES_OF_SPEC, ScalaValues.updated(spec.properties(), MARK, "true"));
  }

  /** Returns a Scala map of properties that overrides the mark of a copied table. */
  static Object unmark(Object properties) {
    return ScalaValues.updated(properties, MARK, "false");
  }

  /** Reports whether a Scala map of properties marks its table. */
  @SuppressWarnings("unchecked")
  static boolean isMarkedIn(Object properties) {
    return ((scala.collection.Map<String, String>) properties).get(MARK).exists(Boolean::parseBoolean);
  }

  /** Reports whether the target of an insert is resolved, and has the mark. */
  static boolean isMarked(LogicalPlan target) {
    return target instanceof DataSourceV2Relation && isMarked(((DataSourceV2Relation) target).table());
  }

  static boolean isMarked(Table table) {
    return Boolean.parseBoolean(table.properties().get(MARK));
  }

  /** Rejects an analyzed statement if one of its inserts into a marked table would differ from stock Spark's. */
  static void checkInserts(LogicalPlan plan, SQLConf conf) {
    // Spark calls this for each step of a DataFrame, so skip plans without a command.
    if (!plan.containsPattern(TreePattern.COMMAND())) {
      return;
    }
    plan.foreach(node -> {
      if (node instanceof V2WriteCommand) {
        checkInsert((V2WriteCommand) node, conf);
      }
      return BoxedUnit.UNIT;
    });
  }

  private static void checkInsert(V2WriteCommand write, SQLConf conf) {
    if (write.isByName() || !isMarked((LogicalPlan) write.table())) {
      return;
    }
    ColumnTypes.checkFieldOrder(write, conf);
    if (write instanceof OverwriteByExpression) {
      Overwrites.checkInsertOption((OverwriteByExpression) write);
    }
  }
}

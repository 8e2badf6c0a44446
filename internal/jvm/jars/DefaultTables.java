package firesteel;

import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.AddColumns;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.Union;
import org.apache.spark.sql.catalyst.plans.logical.V2WriteCommand;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.trees.TreePattern;
import org.apache.spark.sql.internal.SQLConf;
import scala.runtime.BoxedUnit;

/**
 * Adapts the statements that change a marked table, which is a Delta table with Mark.PARQUET. Stock Spark would have
 * created it as Parquet, so a statement must give that result or fail. Any other Delta table follows Delta Lake's own
 * rules.
 */
final class DefaultTables extends Rule<LogicalPlan> {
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
    if (write.isByName() || Mark.ofTarget((LogicalPlan) write.table()) != Mark.PARQUET) {
      return;
    }
    ColumnTypes.checkFieldOrder(write, conf);
    if (write instanceof OverwriteByExpression) {
      Overwrites.checkInsertOption((OverwriteByExpression) write);
    }
  }
}

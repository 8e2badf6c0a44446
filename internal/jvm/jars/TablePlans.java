package firesteel;

import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;

/** Describes Spark's plans for tables. The constants are positions in those that create or replace one, for ScalaValues. */
final class TablePlans {
  static final int NAME = 0;
  /** Exists only in a plan without a query. */
  static final int COLUMNS = 1;
  /** Exists only in a plan with a query. */
  static final int QUERY = 2;
  static final int SPEC = 3;
  /** Exists only in a plan with a query. */
  static final int WRITE_OPTIONS = 4;

  private TablePlans() {}

  /** Reports whether a plan fills its table with the rows of a query. */
  static boolean hasQuery(LogicalPlan plan) {
    return plan.productElement(QUERY) instanceof LogicalPlan;
  }

  /** Reports whether the target of an insert is resolved, and uses Delta Lake. */
  static boolean isDeltaTable(LogicalPlan target) {
    return target instanceof DataSourceV2Relation
        && ((DataSourceV2Relation) target).table().getClass().getSimpleName().equals("DeltaTableV2");
  }
}

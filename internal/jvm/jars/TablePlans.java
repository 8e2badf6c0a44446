package firesteel;

import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;

/** The positions of the fields of Spark's plans that create or replace a table, for ScalaValues. */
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
}

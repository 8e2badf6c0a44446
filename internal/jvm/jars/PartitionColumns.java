package firesteel;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/**
 * Orders the columns of a new Delta table as stock Spark orders those of a Parquet table. An INSERT by position relies
 * on that order, and Delta Lake would not move them.
 */
final class PartitionColumns {
  private PartitionColumns() {}

  /** Returns a plan that creates its table with the partition columns at the end. */
  static LogicalPlan moveLast(LogicalPlan plan, SQLConf conf) {
    if (TablePlans.hasQuery(plan)) {
      return moveInQuery(plan, conf);
    }
    Object columns = plan.productElement(TablePlans.COLUMNS);
    List<Object> ordered = order(ScalaValues.toList(columns), plan, conf);
    if (columns instanceof StructType) { // before Spark 4.0
      return ScalaValues.with(plan, TablePlans.COLUMNS, new StructType(ordered.toArray(new StructField[0])));
    }
    return ScalaValues.with(plan, TablePlans.COLUMNS, ScalaValues.toSeq(ordered));
  }

  private static LogicalPlan moveInQuery(LogicalPlan plan, SQLConf conf) {
    Object query = plan.productElement(TablePlans.QUERY);
    List<Object> columns = ScalaValues.toList(ScalaValues.call(query, "output"));
    List<Object> ordered = order(columns, plan, conf);
    if (ordered.equals(columns)) {
      return plan;
    }
    Project reordered = ScalaValues.create(Project.class, Arrays.asList(ScalaValues.toSeq(ordered), query));
    return ScalaValues.with(plan, TablePlans.QUERY, reordered);
  }

  private static List<Object> order(List<Object> columns, LogicalPlan plan, SQLConf conf) {
    List<Object> ordered = new ArrayList<>(columns);
    for (Object partitioning : ScalaValues.toList(ScalaValues.call(plan, "partitioning"))) {
      Transform transform = (Transform) partitioning;
      if (!transform.name().equals("identity")) { // such as CLUSTER BY
        continue;
      }
      String name = String.join(".", transform.references()[0].fieldNames());
      for (Object column : columns) {
        boolean hasName = (Boolean) conf.resolver().apply(name, (String) ScalaValues.call(column, "name"));
        if (hasName) {
          ordered.remove(column);
          ordered.add(column);
        }
      }
    }
    return ordered;
  }
}

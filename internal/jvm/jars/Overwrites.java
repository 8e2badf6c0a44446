package firesteel;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.ResolveSessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.CreateTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.CreateTable;
import scala.Tuple2;

/** Gives an overwrite by saveAsTable the effect that it has in stock Spark. Its plan is a ReplaceTableAsSelect. */
final class Overwrites {
  private static final String PARTITION_MODE = "partitionOverwriteMode";
  private static final String OVERWRITE_SCHEMA = "overwriteSchema";
  /** Tells Delta Lake that an overwrite is from saveAsTable. Before Spark 4.1, it searches the call stack instead. */
  private static final String FROM_SAVE_AS_TABLE = "__v1_save_as_table_overwrite";

  private Overwrites() {}

  /**
   * Returns a plan that replaces all columns and partitions of a Delta table, unless its options say what to replace.
   * Delta Lake would keep the columns that the new rows lack, and follow the session's partitionOverwriteMode.
   */
  static LogicalPlan ofDelta(LogicalPlan plan) {
    Object options = plan.productElement(TablePlans.WRITE_OPTIONS);
    Map<String, String> given = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    for (Object option : ScalaValues.toList(options)) {
      given.put((String) ((Tuple2<?, ?>) option)._1(), (String) ((Tuple2<?, ?>) option)._2());
    }
    boolean selectsRows = Stream.of("replaceWhere", "replaceOn", "replaceUsing").anyMatch(given::containsKey);
    boolean isComplete = !selectsRows && !"dynamic".equalsIgnoreCase(given.get(PARTITION_MODE));
    if (isComplete && !given.containsKey(PARTITION_MODE)) {
      options = ScalaValues.updated(options, PARTITION_MODE, "static");
    }
    if (isComplete && !given.containsKey(OVERWRITE_SCHEMA)) {
      options = ScalaValues.updated(options, OVERWRITE_SCHEMA, "true");
    }
    options = ScalaValues.updated(options, FROM_SAVE_AS_TABLE, "true");
    return ScalaValues.with(plan, TablePlans.WRITE_OPTIONS, options);
  }

  /** Returns the plan with which stock Spark creates a Parquet table and overwrites its path. */
  static LogicalPlan ofFiles(LogicalPlan plan, SparkSession session) {
    LogicalPlan create = ScalaValues.create(CreateTableAsSelect.class, ScalaValues.fieldsOf(plan));
    CreateTable files = (CreateTable) new ResolveSessionCatalog(session.sessionState().catalogManager()).apply(create);
    return new CreateTable(files.tableDesc(), SaveMode.Overwrite, files.query());
  }
}

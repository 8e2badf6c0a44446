package firesteel;

import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.ResolveSessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.CreateTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.internal.SQLConf;
import scala.Tuple2;

/** Makes an overwrite with DefaultFormat replace what it replaces in stock Spark. */
final class Overwrites {
  private static final String PARTITION_MODE = "partitionOverwriteMode";
  private static final String OVERWRITE_SCHEMA = "overwriteSchema";
  /** Tells Delta Lake that an overwrite is from saveAsTable. Before Spark 4.1, it searches the call stack instead. */
  private static final String FROM_SAVE_AS_TABLE = "__v1_save_as_table_overwrite";

  private Overwrites() {}

  /**
   * Rejects a new table with its own overwrite mode. Stock Spark applies that to the table's later overwrites, and
   * Delta Lake only to this one.
   */
  static void checkOptions(LogicalPlan plan, TableSpec spec) {
    Set<String> given = namesOf(spec.options());
    if (TablePlans.hasQuery(plan)) {
      given.addAll(namesOf(plan.productElement(TablePlans.WRITE_OPTIONS)));
    }
    if (given.contains(PARTITION_MODE)) {
      throw DefaultFormat.notSufficient("the option " + PARTITION_MODE + " replaces other rows in Delta Lake than in "
          + "Parquet. Specify delta or parquet");
    }
  }

  /**
   * Returns a plan of saveAsTable that replaces all columns and partitions of a Delta table, unless its options select
   * rows. Delta Lake would keep the columns that the new rows lack, and follow the session's partitionOverwriteMode.
   */
  static LogicalPlan ofDelta(LogicalPlan plan) {
    Object options = plan.productElement(TablePlans.WRITE_OPTIONS);
    Set<String> given = namesOf(options);
    boolean isComplete = Stream.of("replaceWhere", "replaceOn", "replaceUsing").noneMatch(given::contains);
    if (isComplete) {
      options = ScalaValues.updated(options, PARTITION_MODE, "static");
    }
    if (isComplete && !given.contains(OVERWRITE_SCHEMA)) {
      options = ScalaValues.updated(options, OVERWRITE_SCHEMA, "true");
    }
    options = ScalaValues.updated(options, FROM_SAVE_AS_TABLE, "true");
    return ScalaValues.with(plan, TablePlans.WRITE_OPTIONS, options);
  }

  /** Returns the plan with which stock Spark's saveAsTable creates a Parquet table and overwrites its path. */
  static LogicalPlan ofFiles(LogicalPlan plan, SparkSession session) {
    LogicalPlan create = ScalaValues.create(CreateTableAsSelect.class, ScalaValues.fieldsOf(plan));
    CreateTable files = (CreateTable) new ResolveSessionCatalog(session.sessionState().catalogManager()).apply(create);
    return new CreateTable(files.tableDesc(), SaveMode.Overwrite, files.query());
  }

  /**
   * Resolves an INSERT OVERWRITE of one named partition of a Delta table in the static mode. In the dynamic mode, a
   * query without rows would leave the partition's old rows.
   */
  @SuppressWarnings("unchecked")
  static LogicalPlan ofPartition(InsertIntoStatement insert, SparkSession session) {
    boolean isReady = TablePlans.isDeltaTable(insert.table()) && insert.query().resolved();
    if (!insert.overwrite() || !isReady) {
      return insert;
    }
    Table table = ((DataSourceV2Relation) insert.table()).table();
    int values = insert.partitionSpec().count(column -> column._2().isDefined());
    if (values == 0 || values != table.partitioning().length) {
      return insert;
    }
    SQLConf conf = session.sessionState().conf().clone();
    conf.setConfString("spark.sql.sources." + PARTITION_MODE, "static");
    Rule<LogicalPlan> resolve =
        (Rule<LogicalPlan>) ScalaValues.call(session.sessionState().analyzer(), "ResolveInsertInto");
    return SQLConf.withExistingConf(conf, () -> resolve.apply(insert));
  }

  /** Returns the names in a Scala map of options, which ignore case. */
  private static Set<String> namesOf(Object options) {
    Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    for (Object option : ScalaValues.toList(options)) {
      names.add((String) ((Tuple2<?, ?>) option)._1());
    }
    return names;
  }
}

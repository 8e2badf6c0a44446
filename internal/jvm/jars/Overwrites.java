package firesteel;

import static firesteel.ScalaValues.toOptions;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.ResolveSessionCatalog;
import org.apache.spark.sql.catalyst.plans.logical.CreateTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.OverwriteByExpression;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.internal.SQLConf;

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
    Map<String, String> given = toOptions(spec.options());
    if (TablePlans.hasQuery(plan)) {
      given.putAll(toOptions(plan.productElement(TablePlans.WRITE_OPTIONS)));
    }
    if (given.containsKey(PARTITION_MODE)) {
      throw DefaultFormat.notSufficient("the option " + PARTITION_MODE + " replaces other rows in Delta Lake than in "
          + "Parquet. Specify delta or parquet");
    }
  }

  /**
   * Rejects an insertInto that only its own option makes dynamic. Delta Lake would keep the other partitions, and stock
   * Spark ignores the option and deletes them.
   */
  static void checkInsertOption(OverwriteByExpression overwrite) {
    boolean isPartitioned = ((DataSourceV2Relation) overwrite.table()).table().partitioning().length > 0;
    if (isPartitioned && "dynamic".equalsIgnoreCase(toOptions(overwrite.writeOptions()).get(PARTITION_MODE))) {
      throw new IllegalArgumentException("Option not supported by insertInto: stock Spark ignores " + PARTITION_MODE
          + " and replaces all partitions. Remove the option, and set spark.sql.sources." + PARTITION_MODE
          + "=dynamic to keep the other partitions. " + DefaultFormat.MANUAL);
    }
  }

  /**
   * Returns a plan of saveAsTable that replaces all columns and partitions of a Delta table, unless its options select
   * rows. Delta Lake would keep the columns that the new rows lack, and follow the session's partitionOverwriteMode.
   */
  static LogicalPlan ofDelta(LogicalPlan plan) {
    Object options = plan.productElement(TablePlans.WRITE_OPTIONS);
    Map<String, String> given = toOptions(options);
    boolean isComplete = !selectsRows(plan);
    if (isComplete) {
      options = ScalaValues.updated(options, PARTITION_MODE, "static");
    }
    if (isComplete && !given.containsKey(OVERWRITE_SCHEMA)) {
      options = ScalaValues.updated(options, OVERWRITE_SCHEMA, "true");
    }
    options = ScalaValues.updated(options, FROM_SAVE_AS_TABLE, "true");
    LogicalPlan overwrite = ScalaValues.with(plan, TablePlans.WRITE_OPTIONS, options);
    return isComplete ? OverwriteMarks.addTo(overwrite) : overwrite;
  }

  /** Tells saveAsTable from SQL and writeTo, which replace a table's properties too. Delta Lake uses the same signs. */
  static boolean isFromSaveAsTable(LogicalPlan plan) {
    if (toOptions(plan.productElement(TablePlans.WRITE_OPTIONS)).containsKey(FROM_SAVE_AS_TABLE)) {
      return true;
    }
    Stream<StackTraceElement> frames = Arrays.stream(new Throwable().getStackTrace());
    return frames.anyMatch(frame -> frame.getClassName().endsWith(".DataFrameWriter"));
  }

  /** Reports whether the options of an overwrite limit it to some rows. */
  private static boolean selectsRows(LogicalPlan plan) {
    Map<String, String> given = toOptions(plan.productElement(TablePlans.WRITE_OPTIONS));
    return Stream.of("replaceWhere", "replaceOn", "replaceUsing").anyMatch(given::containsKey);
  }

  /** Returns the plan with which stock Spark's saveAsTable creates a Parquet table and overwrites its path. */
  static LogicalPlan ofFiles(LogicalPlan plan, SparkSession session) {
    LogicalPlan create = ScalaValues.create(CreateTableAsSelect.class, ScalaValues.fieldsOf(plan));
    CreateTable files = (CreateTable) new ResolveSessionCatalog(session.sessionState().catalogManager()).apply(create);
    return new CreateTable(files.tableDesc(), SaveMode.Overwrite, files.query());
  }

  /**
   * Resolves an INSERT OVERWRITE of one named partition of a marked table in the static mode. In the dynamic mode, a
   * query without rows would leave the partition's old rows.
   */
  @SuppressWarnings("unchecked")
  static LogicalPlan ofPartition(InsertIntoStatement insert, SparkSession session) {
    boolean isResolvedOverwrite = insert.overwrite() && insert.query().resolved();
    if (!isResolvedOverwrite || Mark.ofTarget(insert.table()) != Mark.PARQUET) {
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
}

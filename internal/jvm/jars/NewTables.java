package firesteel;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.analysis.ResolveSessionCatalog;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.CreateTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.plans.logical.ReplaceTable;
import org.apache.spark.sql.catalyst.plans.logical.ReplaceTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.plans.logical.V2CreateTablePlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.execution.datasources.CreateTable;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;
import scala.Tuple2;

/**
 * Chooses the format of a table whose statement has left it to DefaultFormat.
 *
 * <p>A table in the warehouse uses Delta Lake, but has the columns and rows that it would have as Parquet in stock
 * Spark. A table at a path stays Parquet, because other programs can read the files there.
 */
final class NewTables extends Rule<LogicalPlan> {
  private static final Option<String> DELTA = Option.apply("delta");
  private static final Option<String> PARQUET = Option.apply("parquet");

  // The positions of fields in Spark's case classes.
  private static final int PROVIDER_OF_TABLE = 4;
  private static final int PROVIDER_OF_SPEC = 1;
  private static final int NAME = 0;
  private static final int COLUMNS = 1; // of a statement without a query
  private static final int QUERY = 2;
  private static final int SPEC = 3;
  private static final int WRITE_OPTIONS = 4;

  /** Tells Delta Lake that an overwrite is from saveAsTable. Before Spark 4.1, it searches the call stack instead. */
  private static final String FROM_SAVE_AS_TABLE = "__v1_save_as_table_overwrite";

  private final SparkSession session;

  NewTables(SparkSession session) {
    this.session = session;
  }

  /** Returns a table that Spark creates without Delta Lake's catalog, with Parquet in place of DefaultFormat. */
  static CatalogTable withStockFormat(CatalogTable table) {
    boolean hasDefault = table.provider().exists(DefaultFormat::isNamed);
    return hasDefault ? ScalaValues.with(table, PROVIDER_OF_TABLE, PARQUET) : table;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan instanceof CreateTable) { // saveAsTable has found a table of another format
      CreateTable create = (CreateTable) plan;
      CatalogTable table = withStockFormat(create.tableDesc());
      return table == create.tableDesc() ? plan : new CreateTable(table, create.mode(), create.query());
    }
    boolean createsTable = plan instanceof V2CreateTablePlan && plan.childrenResolved();
    if (!createsTable || !(plan.productElement(SPEC) instanceof TableSpec)) {
      return plan;
    }
    TableSpec spec = (TableSpec) plan.productElement(SPEC);
    String provider = spec.provider().getOrElse(() -> session.sessionState().conf().defaultDataSourceName());
    if (!DefaultFormat.isNamed(provider) || spec.serde().isDefined()) {
      return plan;
    }
    return chooseFormat(plan, spec);
  }

  private LogicalPlan chooseFormat(LogicalPlan plan, TableSpec spec) {
    ResolvedIdentifier name = (ResolvedIdentifier) plan.productElement(NAME);
    boolean isFromSql = spec.provider().isEmpty(); // or from writeTo
    if (!name.catalog().name().equalsIgnoreCase("spark_catalog")) {
      return isFromSql ? plan : withProvider(plan, PARQUET);
    }
    boolean replaces = plan instanceof ReplaceTable || plan instanceof ReplaceTableAsSelect;
    boolean overwrites = replaces && !isFromSql;
    if (spec.location().isEmpty()) {
      LogicalPlan delta = withPartitionColumnsLast(withProvider(plan, DELTA));
      return overwrites ? asDeltaOverwrite(delta) : delta;
    }

    String[] namespace = name.identifier().namespace();
    TableIdentifier table = new TableIdentifier(name.identifier().name(), Option.apply(String.join(".", namespace)));
    boolean isDeltaTable = new DeltaDirectories(session).hasLog(qualify(spec.location().get(), table));
    // Only Delta Lake can replace a table. If it replaces another location, Delta Lake reports that.
    boolean needsDelta = overwrites ? session.sessionState().catalog().tableExists(table) : replaces;
    if (isDeltaTable || needsDelta) {
      return overwrites ? asDeltaOverwrite(withProvider(plan, DELTA)) : withProvider(plan, DELTA);
    }
    return overwrites ? asFileOverwrite(withProvider(plan, PARQUET)) : withProvider(plan, PARQUET);
  }

  /** A relative location is in the directory of its database. */
  private Path qualify(String location, TableIdentifier table) {
    Path path = new Path(location);
    return path.isAbsolute() ? path
        : new Path(new Path(session.sessionState().catalog().defaultTablePath(table)).getParent(), path);
  }

  private static LogicalPlan withProvider(LogicalPlan plan, Option<String> provider) {
    TableSpec spec = (TableSpec) plan.productElement(SPEC);
    return ScalaValues.with(plan, SPEC, ScalaValues.with(spec, PROVIDER_OF_SPEC, provider));
  }

  /** Orders the columns as stock Spark does, on which an INSERT by position relies. Delta Lake would not move them. */
  private LogicalPlan withPartitionColumnsLast(LogicalPlan plan) {
    if (plan.productElement(QUERY) instanceof LogicalPlan) {
      LogicalPlan query = (LogicalPlan) plan.productElement(QUERY);
      List<Object> columns = ScalaValues.toList(ScalaValues.call(query, "output"));
      List<Object> ordered = partitionColumnsLast(plan, columns);
      Project reordered = ScalaValues.create(Project.class, Arrays.asList(ScalaValues.toSeq(ordered), query));
      return ordered.equals(columns) ? plan : ScalaValues.with(plan, QUERY, reordered);
    }
    Object columns = plan.productElement(COLUMNS);
    List<Object> ordered = partitionColumnsLast(plan, ScalaValues.toList(columns));
    return ScalaValues.with(plan, COLUMNS, columns instanceof StructType // before Spark 4.0
        ? new StructType(ordered.toArray(new StructField[0])) : ScalaValues.toSeq(ordered));
  }

  private List<Object> partitionColumnsLast(LogicalPlan plan, List<Object> columns) {
    List<Object> ordered = new ArrayList<>(columns);
    for (Object partitioning : ScalaValues.toList(ScalaValues.call(plan, "partitioning"))) {
      Transform transform = (Transform) partitioning;
      if (!transform.name().equals("identity")) {
        continue;
      }
      String name = String.join(".", transform.references()[0].fieldNames());
      for (Object column : columns) {
        if ((Boolean) session.sessionState().conf().resolver().apply(name, (String) ScalaValues.call(column, "name"))) {
          ordered.remove(column);
          ordered.add(column);
        }
      }
    }
    return ordered;
  }

  /**
   * Makes saveAsTable replace all columns and partitions, as in stock Spark, unless its options say what to replace.
   * Delta Lake would keep the columns that the new rows lack, and follow the session's partitionOverwriteMode.
   */
  private static LogicalPlan asDeltaOverwrite(LogicalPlan plan) {
    Object options = plan.productElement(WRITE_OPTIONS);
    Set<String> given = ScalaValues.toList(options).stream()
        .map(option -> ((String) ((Tuple2<?, ?>) option)._1()).toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
    boolean isPartial =
        Stream.of("replacewhere", "replaceon", "replaceusing", "partitionoverwritemode").anyMatch(given::contains);
    if (!isPartial) {
      options = ScalaValues.updated(options, "partitionOverwriteMode", "static");
    }
    if (!isPartial && !given.contains("overwriteschema")) {
      options = ScalaValues.updated(options, "overwriteSchema", "true");
    }
    return ScalaValues.with(plan, WRITE_OPTIONS, ScalaValues.updated(options, FROM_SAVE_AS_TABLE, "true"));
  }

  /** Returns the plan with which stock Spark's saveAsTable overwrites the path of a new table. */
  private LogicalPlan asFileOverwrite(LogicalPlan replace) {
    LogicalPlan create = ScalaValues.create(CreateTableAsSelect.class, ScalaValues.fieldsOf(replace));
    CreateTable files = (CreateTable) new ResolveSessionCatalog(session.sessionState().catalogManager()).apply(create);
    return new CreateTable(files.tableDesc(), SaveMode.Overwrite, files.query());
  }
}

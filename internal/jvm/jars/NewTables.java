package firesteel;

import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.TableIdentifier;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.plans.logical.V2CreateTablePlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.execution.datasources.CreateTable;
import scala.Option;

/**
 * Chooses the format of a table whose statement has left it to DefaultFormat.
 *
 * <p>A table in the warehouse uses Delta Lake, but has the columns and rows that it would have as Parquet in stock
 * Spark. A table at a path stays Parquet, because other programs can read the files there.
 */
final class NewTables extends Rule<LogicalPlan> {
  private static final Option<String> DELTA = Option.apply("delta");
  private static final Option<String> PARQUET = Option.apply("parquet");

  // The positions of the provider in CatalogTable and in TableSpec.
  private static final int PROVIDER_OF_TABLE = 4;
  private static final int PROVIDER_OF_SPEC = 1;

  private final SparkSession session;

  NewTables(SparkSession session) {
    this.session = session;
  }

  /** Returns a table that Spark creates without Delta Lake's catalog, with Parquet in place of DefaultFormat. */
  static CatalogTable withStockFormat(CatalogTable table) {
    boolean hasDefault = table.provider().exists(DefaultFormat::isDefault);
    return hasDefault ? ScalaValues.with(table, PROVIDER_OF_TABLE, PARQUET) : table;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan instanceof CreateTable) { // saveAsTable has found a table that does not use Delta Lake
      CreateTable create = (CreateTable) plan;
      CatalogTable table = withStockFormat(create.tableDesc());
      return table == create.tableDesc() ? plan : new CreateTable(table, create.mode(), create.query());
    }
    boolean createsTable = plan instanceof V2CreateTablePlan && plan.childrenResolved();
    if (!createsTable || !(plan.productElement(TablePlans.SPEC) instanceof TableSpec)) {
      return plan;
    }
    TableSpec spec = (TableSpec) plan.productElement(TablePlans.SPEC);
    String provider = TablePlans.providerOf(spec, session.sessionState().conf());
    if (!DefaultFormat.isDefault(provider) || spec.serde().isDefined()) {
      return plan;
    }
    return withFormat(plan, spec);
  }

  private LogicalPlan withFormat(LogicalPlan plan, TableSpec spec) {
    // saveAsTable, toTable and createTable pass the default to the plan. SQL and writeTo pass no provider.
    boolean hasProvider = spec.provider().isDefined();
    ResolvedIdentifier name = (ResolvedIdentifier) plan.productElement(TablePlans.NAME);
    if (!name.catalog().name().equalsIgnoreCase("spark_catalog")) {
      return hasProvider ? withProvider(plan, spec, PARQUET) : plan;
    }
    boolean isOverwrite = TablePlans.replaces(plan) && hasProvider;
    if (!usesDelta(plan, spec, name.identifier())) {
      checkLocation(spec, name.identifier());
      LogicalPlan parquet = withProvider(plan, spec, PARQUET);
      return isOverwrite ? Overwrites.ofFiles(parquet, session) : parquet;
    }
    Overwrites.checkOptions(plan, spec);
    if (TablePlans.hasQuery(plan)) {
      ColumnTypes.checkNewTable((LogicalPlan) plan.productElement(TablePlans.QUERY));
    }
    LogicalPlan delta = withProvider(plan, TablePlans.withMark(spec, Mark.PARQUET), DELTA);
    if (spec.location().isEmpty()) {
      delta = PartitionColumns.moveLast(delta, session.sessionState().conf());
    }
    return isOverwrite ? Overwrites.ofDelta(delta) : delta;
  }

  private boolean usesDelta(LogicalPlan plan, TableSpec spec, Identifier name) {
    if (spec.location().isEmpty()) {
      return true;
    }
    // Parquet cannot replace a table. saveAsTable has such a plan only if its table is missing or uses Delta Lake.
    boolean isFromSaveAsTable = spec.provider().isDefined();
    boolean onlyCreates = isFromSaveAsTable && !session.sessionState().catalog().tableExists(identifierOf(name));
    return TablePlans.replaces(plan) && !onlyCreates;
  }

  /** Rejects a Parquet table in the directory of a Delta table. */
  private void checkLocation(TableSpec spec, Identifier name) {
    Path location = new Path(spec.location().get());
    if (!location.isAbsolute()) { // it is in the directory of the database
      Path managed = new Path(session.sessionState().catalog().defaultTablePath(identifierOf(name)));
      location = new Path(managed.getParent(), location);
    }
    if (new DirectoryFormats(session).isTable(location)) {
      throw DefaultFormat.notSufficient(location + " has a Delta table. Specify delta");
    }
  }

  private static TableIdentifier identifierOf(Identifier name) {
    return new TableIdentifier(name.name(), Option.apply(String.join(".", name.namespace())));
  }

  private static LogicalPlan withProvider(LogicalPlan plan, TableSpec spec, Option<String> provider) {
    return ScalaValues.with(plan, TablePlans.SPEC, ScalaValues.with(spec, PROVIDER_OF_SPEC, provider));
  }
}

package firesteel;

import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.ResolvedTable;
import org.apache.spark.sql.catalyst.catalog.CatalogStorageFormat;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.parser.ParseException;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.trees.Origin;
import org.apache.spark.sql.execution.command.CreateTableLikeCommand;
import org.apache.spark.sql.internal.VariableSubstitution;
import scala.Option;

/**
 * Keeps the mark of DefaultTables off a copy that would also use Delta Lake in stock Spark. Those copies are a CLONE
 * and a CREATE TABLE LIKE with USING delta, for which Delta Lake copies all properties. Rejects a copy that Delta Lake
 * would give another format or other rows than in stock Spark.
 */
final class TableCopies {
  // The positions of the fields of Spark's CreateTableLike, which Spark 4.1 and earlier lack.
  private static final int SOURCE_OF_LIKE = 1;
  private static final int PROPERTIES_OF_LIKE = 5;
  // The positions of the fields of Delta Lake's CreateDeltaTableCommand and CloneTableCommand.
  private static final int TABLE_OF_CREATE = 0;
  private static final int QUERY_OF_CREATE = 3;
  private static final int PROPERTIES_OF_CLONE = 2;
  /** The position of the properties in CatalogTable. */
  private static final int PROPERTIES_OF_TABLE = 11;

  private TableCopies() {}

  /**
   * Returns a plan that creates such a copy without the mark, or any other plan unchanged. It rejects a LIKE with
   * another format, and a CLONE that reads a Delta table as Parquet.
   */
  static LogicalPlan adapt(LogicalPlan plan, SparkSession session) {
    if (plan.nodeName().equals("CreateTableLike")) {
      return ofSparkLike(plan);
    }
    if (!plan.nodeName().equals("CreateDeltaTableCommand")) {
      return plan;
    }
    Option<?> query = (Option<?>) plan.productElement(QUERY_OF_CREATE);
    return query.isEmpty() ? ofDeltaLike(plan, session) : ofClone(plan, (LogicalPlan) query.get(), session);
  }

  private static LogicalPlan ofSparkLike(LogicalPlan like) {
    Object source = like.productElement(SOURCE_OF_LIKE);
    boolean copiesMark = source instanceof ResolvedTable && DefaultTables.isMarked(((ResolvedTable) source).table());
    if (!copiesMark) {
      return like;
    }
    Option<?> provider = (Option<?>) ScalaValues.call(like, "provider");
    Option<?> location = (Option<?>) ScalaValues.call(like, "location");
    checkFormat(provider, (Option<?>) ScalaValues.call(like, "serdeInfo"), location);
    Object given = like.productElement(PROPERTIES_OF_LIKE);
    if (keepsMark(provider, given)) {
      return like;
    }
    return ScalaValues.with(like, PROPERTIES_OF_LIKE, DefaultTables.unmark(given));
  }

  private static LogicalPlan ofDeltaLike(LogicalPlan create, SparkSession session) {
    CatalogTable table = (CatalogTable) create.productElement(TABLE_OF_CREATE);
    if (!DefaultTables.isMarkedIn(table.properties())) {
      return create;
    }
    CreateTableLikeCommand like = statementOf(create, session);
    CatalogStorageFormat storage = like.fileFormat();
    checkFormat(like.provider(), storage.inputFormat(), storage.locationUri());
    if (keepsMark(like.provider(), like.properties())) {
      return create;
    }
    CatalogTable unmarked = ScalaValues.with(table, PROPERTIES_OF_TABLE, DefaultTables.unmark(table.properties()));
    return ScalaValues.with(create, TABLE_OF_CREATE, unmarked);
  }

  /** Reports whether the table of a LIKE keeps the mark. The arguments are its USING and its TBLPROPERTIES. */
  private static boolean keepsMark(Option<?> provider, Object properties) {
    return provider.isEmpty() || DefaultTables.isMarkedIn(properties);
  }

  /** Parses the statement again, because Delta Lake has already replaced its plan with one that lacks the format. */
  private static CreateTableLikeCommand statementOf(LogicalPlan create, SparkSession session) {
    Origin origin = create.origin();
    int start = (Integer) origin.startIndex().get();
    int end = (Integer) origin.stopIndex().get() + 1;
    // The indices count the code points of the text after Spark has substituted its variables.
    String script = new VariableSubstitution().substitute(origin.sqlText().get());
    String text = script.substring(script.offsetByCodePoints(0, start), script.offsetByCodePoints(0, end));
    try {
      return (CreateTableLikeCommand) session.sessionState().sqlParser().parsePlan(text);
    } catch (ParseException e) {
      throw new IllegalStateException("cannot parse " + text, e);
    }
  }

  private static LogicalPlan ofClone(LogicalPlan create, LogicalPlan clone, SparkSession session) {
    Object source = ScalaValues.call(clone, "sourceTable");
    boolean clonesParquet = source.getClass().getSimpleName().equals("CloneParquetSource");
    if (clonesParquet) {
      new DeltaDirectories(session).checkParquetSource((Path) ScalaValues.call(source, "dataPath"));
      return create;
    }
    Object copied = ScalaValues.call(ScalaValues.call(source, "metadata"), "configuration");
    Object given = clone.productElement(PROPERTIES_OF_CLONE);
    if (!DefaultTables.isMarkedIn(copied) || DefaultTables.isMarkedIn(given)) {
      return create;
    }
    LogicalPlan unmarked = ScalaValues.with(clone, PROPERTIES_OF_CLONE, DefaultTables.unmark(given));
    return ScalaValues.with(create, QUERY_OF_CREATE, Option.apply(unmarked));
  }

  /** Rejects a LIKE whose table must not use Delta Lake. The arguments are its USING, STORED AS and LOCATION. */
  private static void checkFormat(Option<?> provider, Option<?> hiveFormat, Option<?> location) {
    boolean hasOtherProvider = provider.exists(name -> !"delta".equalsIgnoreCase((String) name));
    boolean isParquetAtPath = provider.isEmpty() && location.isDefined();
    if (hasOtherProvider || hiveFormat.isDefined() || isParquetAtPath) {
      throw new IllegalArgumentException("Format not supported by LIKE: the original is a Delta table, so the new "
          + "table would be one too. Specify USING delta, or list the columns. " + DefaultFormat.MANUAL);
    }
  }
}

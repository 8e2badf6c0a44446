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
 * Sets the Mark of a CLONE or a CREATE TABLE LIKE, for which Delta Lake copies all properties. Rejects a copy that
 * would have another format, other rows or another version than in stock Spark.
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

  /** Returns a plan that creates a copy with the right mark, or any other plan unchanged. */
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
    Mark copied = source instanceof ResolvedTable ? Mark.of(((ResolvedTable) source).table()) : Mark.DELTA;
    if (copied == Mark.DELTA) {
      return like;
    }
    Option<?> provider = (Option<?>) ScalaValues.call(like, "provider");
    Option<?> location = (Option<?>) ScalaValues.call(like, "location");
    if (copied == Mark.PARQUET) {
      checkFormat(provider, (Option<?>) ScalaValues.call(like, "serdeInfo"), location);
    }
    Object given = like.productElement(PROPERTIES_OF_LIKE);
    if (followsParquet(copied, provider, given)) {
      return like;
    }
    return ScalaValues.with(like, PROPERTIES_OF_LIKE, Mark.DELTA.putIn(given));
  }

  private static LogicalPlan ofDeltaLike(LogicalPlan create, SparkSession session) {
    CatalogTable table = (CatalogTable) create.productElement(TABLE_OF_CREATE);
    Mark copied = Mark.in(table.properties());
    if (copied == Mark.DELTA) {
      return create;
    }
    CreateTableLikeCommand like = statementOf(create, session);
    CatalogStorageFormat storage = like.fileFormat();
    if (copied == Mark.PARQUET) {
      checkFormat(like.provider(), storage.inputFormat(), storage.locationUri());
    }
    if (followsParquet(copied, like.provider(), like.properties())) {
      return create;
    }
    CatalogTable adapted = ScalaValues.with(table, PROPERTIES_OF_TABLE, Mark.DELTA.putIn(table.properties()));
    return ScalaValues.with(create, TABLE_OF_CREATE, adapted);
  }

  /** Reports whether a LIKE gives its table Parquet's rules. The last arguments are its USING and TBLPROPERTIES. */
  private static boolean followsParquet(Mark copied, Option<?> provider, Object properties) {
    boolean copiesParquet = copied == Mark.PARQUET && provider.isEmpty();
    return copiesParquet || Mark.in(properties) == Mark.PARQUET;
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
    Mark copied = Mark.DELTA;
    if (ScalaValues.isA(source, "CloneParquetSource")) {
      new DeltaDirectories(session).checkParquetSource((Path) ScalaValues.call(source, "dataPath"));
    } else if (ScalaValues.isA(source, "CloneDeltaSource")) {
      ConvertedVersions.checkClone(source);
      copied = Mark.inMetadataOf(source);
    }
    Object given = clone.productElement(PROPERTIES_OF_CLONE);
    if (Mark.isSpecifiedIn(given)) {
      return create;
    }
    Mark mark = DeltaTables.markAt((Path) ScalaValues.call(clone, "targetPath"), session).afterReplace();
    if (mark == copied) {
      return create;
    }
    LogicalPlan adapted = ScalaValues.with(clone, PROPERTIES_OF_CLONE, mark.putIn(given));
    return ScalaValues.with(create, QUERY_OF_CREATE, Option.apply(adapted));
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

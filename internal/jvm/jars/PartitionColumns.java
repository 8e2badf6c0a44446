package firesteel;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.catalyst.analysis.ResolvedFieldPosition;
import org.apache.spark.sql.catalyst.analysis.ResolvedTable;
import org.apache.spark.sql.catalyst.plans.logical.AddColumns;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.plans.logical.QualifiedColType;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableChange.After;
import org.apache.spark.sql.connector.catalog.TableChange.ColumnPosition;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/**
 * Orders the columns of a marked Delta table as stock Spark orders those of a Parquet table. An INSERT by position
 * relies on that order, and Delta Lake would not move them.
 */
final class PartitionColumns {
  // The positions of the columns in AddColumns, and of a column's place in QualifiedColType.
  private static final int ADDED_COLUMNS = 1;
  private static final int PLACE_OF_COLUMN = 5;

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

  /** Returns a plan that adds its columns after the other columns, but before the partition columns. */
  static LogicalPlan keepLast(AddColumns add) {
    if (!(add.table() instanceof ResolvedTable)) {
      return add;
    }
    Table table = ((ResolvedTable) add.table()).table();
    if (Mark.of(table) != Mark.PARQUET) {
      return add;
    }
    List<String> dataColumns = new ArrayList<>(Arrays.asList(table.schema().fieldNames()));
    dataColumns.removeAll(namesOf(Arrays.asList(table.partitioning())));
    String previous = dataColumns.get(dataColumns.size() - 1);
    List<QualifiedColType> placed = new ArrayList<>();
    for (Object added : ScalaValues.toList(add.productElement(ADDED_COLUMNS))) {
      QualifiedColType column = (QualifiedColType) added;
      if (column.path().isEmpty()) {
        checkPlace(column, previous);
        ResolvedFieldPosition place = new ResolvedFieldPosition(ColumnPosition.after(previous));
        column = ScalaValues.with(column, PLACE_OF_COLUMN, Option.apply(place));
        previous = column.colName();
      }
      placed.add(column);
    }
    return ScalaValues.with(add, ADDED_COLUMNS, ScalaValues.toSeq(placed));
  }

  /** Rejects a FIRST or an AFTER that would have an effect, since stock Spark ignores both for Parquet. */
  private static void checkPlace(QualifiedColType column, String previous) {
    if (column.position().isEmpty()) {
      return;
    }
    Object place = ScalaValues.call(column.position().get(), "position");
    boolean isLast = place instanceof After && ((After) place).column().equalsIgnoreCase(previous);
    if (!isLast) {
      throw new IllegalArgumentException("Position not supported by ADD COLUMNS: stock Spark ignores it, and adds "
          + column.colName() + " after " + previous + ". Remove FIRST or AFTER, and then move the column with ALTER "
          + "COLUMN. " + DefaultFormat.MANUAL);
    }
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
    for (String name : namesOf(ScalaValues.toList(ScalaValues.call(plan, "partitioning")))) {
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

  /** Returns the names of the partition columns in a list of Transforms. */
  private static List<String> namesOf(List<?> partitioning) {
    List<String> names = new ArrayList<>();
    for (Object element : partitioning) {
      Transform transform = (Transform) element;
      if (transform.name().equals("identity")) { // unlike CLUSTER BY
        names.add(String.join(".", transform.references()[0].fieldNames()));
      }
    }
    return names;
  }
}

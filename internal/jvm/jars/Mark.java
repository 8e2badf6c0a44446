package firesteel;

import java.util.Arrays;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import scala.Option;

/**
 * The table property that says what a Delta table would be in stock Spark. Tables store its name and its values, so
 * they must not change.
 */
enum Mark {
  /** The table would use Parquet. DefaultTables gives it the rules of that format. */
  PARQUET("true"),
  /** The table would use Delta Lake since its conversion, and lack the earlier versions. See ConvertedVersions. */
  CONVERTED("converted"),
  /** The table would use Delta Lake from its creation. A missing property and any other value mean the same. */
  DELTA("false");

  static final String PROPERTY = "firesteel.defaultFormat";

  final String value;

  Mark(String value) {
    this.value = value;
  }

  static Mark of(Table table) {
    return parse(table.properties().get(PROPERTY));
  }

  /** Returns the mark of the target of an insert, or DELTA if that is not a resolved table. */
  static Mark ofTarget(LogicalPlan target) {
    return target instanceof DataSourceV2Relation ? of(((DataSourceV2Relation) target).table()) : DELTA;
  }

  /** Returns the mark in a Scala map of properties. */
  static Mark in(Object properties) {
    return parse(valueIn(properties).getOrElse(() -> null));
  }

  /** Returns the mark in the metadata of Delta Lake's snapshot, transaction, or source of a CLONE. */
  static Mark inMetadataOf(Object owner) {
    return in(ScalaValues.call(ScalaValues.call(owner, "metadata"), "configuration"));
  }

  /** Reports whether a Scala map of properties has any value for the mark. */
  static boolean isSpecifiedIn(Object properties) {
    return valueIn(properties).isDefined();
  }

  /** Returns the mark after a REPLACE with Delta Lake, which replaces the properties, but continues the history. */
  Mark afterReplace() {
    return this == CONVERTED ? CONVERTED : DELTA;
  }

  /** Returns a copy of a Scala map of properties that has this mark. */
  Object putIn(Object properties) {
    return ScalaValues.updated(properties, PROPERTY, value);
  }

  @SuppressWarnings("unchecked")
  private static Option<String> valueIn(Object properties) {
    return ((scala.collection.Map<String, String>) properties).get(PROPERTY);
  }

  private static Mark parse(String text) {
    return Arrays.stream(values()).filter(mark -> mark.value.equalsIgnoreCase(text)).findFirst().orElse(DELTA);
  }
}

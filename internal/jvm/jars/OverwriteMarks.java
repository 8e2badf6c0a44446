package firesteel;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.spark.sql.catalyst.AliasIdentifier;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.SubqueryAlias;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import scala.Option;
import scala.Product;

/**
 * Gives a Delta table Mark.PARQUET when saveAsTable overwrites it without a format. Stock Spark would change it to
 * Parquet, but Delta Lake keeps all properties in such an overwrite.
 *
 * <p>The mark is part of the overwrite's own commit, so a failure changes nothing, and no version is added. Delta Lake
 * plans the query in the thread of its transaction, after it has decided on the table's columns. This rule recognizes
 * that query by an alias, and adds the mark to the transaction.
 */
final class OverwriteMarks extends Rule<LogicalPlan> {
  private static final String ALIAS = "firesteel.DefaultFormat overwrite";
  private static final String TRANSACTION = "org.apache.spark.sql.delta.OptimisticTransaction";
  /** Before version 3.3, Delta Lake does not make the transaction of an overwrite active. */
  private static final Pattern OLD_VERSION = Pattern.compile("([0-2]|3\\.[0-2])\\..*");
  /** The position of the properties in Delta Lake's Metadata. */
  private static final int PROPERTIES_OF_METADATA = 6;

  /** Returns the plan of an overwrite whose commit marks its table, or rejects it if that is not possible. */
  static LogicalPlan addTo(LogicalPlan overwrite) {
    Optional<Table> unmarked = TablePlans.existingTable(overwrite).filter(table -> Mark.of(table) != Mark.PARQUET);
    unmarked.ifPresent(table -> checkChange(table, (TableSpec) overwrite.productElement(TablePlans.SPEC)));
    LogicalPlan query = (LogicalPlan) overwrite.productElement(TablePlans.QUERY);
    return ScalaValues.with(overwrite, TablePlans.QUERY, new SubqueryAlias(new AliasIdentifier(ALIAS), query));
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan.exists(OverwriteMarks::hasAlias)) {
      try {
        markTransaction();
      } catch (ReflectiveOperationException e) {
        throw ScalaValues.unsupported(e);
      }
    }
    return plan;
  }

  private static void checkChange(Table table, TableSpec spec) {
    String remedy = "To overwrite it in place, first run ALTER TABLE with SET TBLPROPERTIES (" + Mark.PROPERTY
        + " = true), or specify delta";
    boolean isExternal = table.properties().containsKey(TableCatalog.PROP_EXTERNAL);
    if (isExternal && spec.location().isEmpty()) {
      throw DefaultFormat.notSufficient(table.name() + " is an external Delta table. Stock Spark would leave its "
          + "directory unchanged, and create a new table in the warehouse. For that result, first drop the table. "
          + remedy);
    }
    if (!exposesTransaction()) {
      throw DefaultFormat.notSufficient("before Delta Lake 3.3, an overwrite cannot give " + table.name() + " the "
          + "rules of Parquet. " + remedy);
    }
  }

  private static boolean exposesTransaction() {
    try {
      String version = (String) deltaClass("io.delta.package").getMethod("VERSION").invoke(null);
      return !OLD_VERSION.matcher(version).matches();
    } catch (ReflectiveOperationException e) {
      throw ScalaValues.unsupported(e);
    }
  }

  private static Class<?> deltaClass(String name) throws ClassNotFoundException {
    return Thread.currentThread().getContextClassLoader().loadClass(name);
  }

  private static boolean hasAlias(LogicalPlan plan) {
    return plan instanceof SubqueryAlias && ((SubqueryAlias) plan).alias().equals(ALIAS);
  }

  private static void markTransaction() throws ReflectiveOperationException {
    Class<?> type = deltaClass(TRANSACTION);
    Option<?> active = (Option<?>) type.getMethod("getActive").invoke(null);
    // Spark plans the query for its own commands before the transaction begins.
    if (active.isEmpty() || Mark.inMetadataOf(active.get()) == Mark.PARQUET) {
      return;
    }
    Product metadata = (Product) ScalaValues.call(active.get(), "metadata");
    Object properties = Mark.PARQUET.putIn(metadata.productElement(PROPERTIES_OF_METADATA));
    Product marked = ScalaValues.with(metadata, PROPERTIES_OF_METADATA, properties);
    // The method updateMetadata rejects a second change, and any change after the write has begun.
    Method setter = type.getMethod("newMetadata_$eq", Option.class);
    setter.invoke(active.get(), Option.apply(marked));
  }
}

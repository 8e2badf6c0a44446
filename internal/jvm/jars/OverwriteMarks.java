package firesteel;

import java.lang.reflect.Method;
import org.apache.spark.sql.catalyst.AliasIdentifier;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.SubqueryAlias;
import org.apache.spark.sql.catalyst.rules.Rule;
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
  /** The position of the properties in Delta Lake's Metadata. */
  private static final int PROPERTIES_OF_METADATA = 6;

  /** Returns the plan of an overwrite whose commit marks its table. */
  static LogicalPlan addTo(LogicalPlan overwrite) {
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

  private static boolean hasAlias(LogicalPlan plan) {
    return plan instanceof SubqueryAlias && ((SubqueryAlias) plan).alias().equals(ALIAS);
  }

  private static void markTransaction() throws ReflectiveOperationException {
    Class<?> type = Thread.currentThread().getContextClassLoader().loadClass(TRANSACTION);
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

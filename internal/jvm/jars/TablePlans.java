package firesteel;

import java.util.Optional;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.ResolvedIdentifier;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.ReplaceTable;
import org.apache.spark.sql.catalyst.plans.logical.ReplaceTableAsSelect;
import org.apache.spark.sql.catalyst.plans.logical.TableSpec;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.internal.SQLConf;

/** Reads Spark's plans that create or replace a table. The constants are the positions of fields, for ScalaValues. */
final class TablePlans {
  static final int NAME = 0;
  /** Exists only in a plan without a query. */
  static final int COLUMNS = 1;
  /** Exists only in a plan with a query. */
  static final int QUERY = 2;
  static final int SPEC = 3;
  /** Exists only in a plan with a query. */
  static final int WRITE_OPTIONS = 4;
  private static final int PROPERTIES_OF_SPEC = 0;

  private TablePlans() {}

  static boolean replaces(LogicalPlan plan) {
    return plan instanceof ReplaceTable || plan instanceof ReplaceTableAsSelect;
  }

  /** Reports whether a plan fills its table with the rows of a query. */
  static boolean hasQuery(LogicalPlan plan) {
    return plan.productElement(QUERY) instanceof LogicalPlan;
  }

  /** Reports whether a name is that of a directory, such as delta.`/tables/sales`. */
  static boolean isPath(Identifier name) {
    return name.name().contains(Path.SEPARATOR);
  }

  /** Returns the table that already has the name in a resolved plan. */
  static Optional<Table> existingTable(LogicalPlan plan) {
    ResolvedIdentifier name = (ResolvedIdentifier) plan.productElement(NAME);
    try {
      return Optional.of(((TableCatalog) name.catalog()).loadTable(name.identifier()));
    } catch (NoSuchTableException e) {
      return Optional.empty();
    }
  }

  /** Returns the format of a table. SQL and writeTo leave the default out of the definition. */
  static String providerOf(TableSpec spec, SQLConf conf) {
    return spec.provider().getOrElse(conf::defaultDataSourceName);
  }

  static boolean usesDelta(TableSpec spec, SQLConf conf) {
    return providerOf(spec, conf).equalsIgnoreCase("delta");
  }

  /** Returns the definition of a table with a mark among its properties. */
  static TableSpec withMark(TableSpec spec, Mark mark) {
    return ScalaValues.with(spec, PROPERTIES_OF_SPEC, mark.putIn(spec.properties()));
  }
}

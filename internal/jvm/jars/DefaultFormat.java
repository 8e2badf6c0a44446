package firesteel;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.execution.datasources.parquet.ParquetFileFormat;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * The spark.sql.sources.default of a Delta Lake catalog. It is Parquet for paths, and NewTables replaces it with the
 * format of each new table. Catalogs store the name of this class, see teamcatalog.DefaultFormat.
 *
 * <p>Spark has one default for tables and paths. Delta Lake as that default would give other programs the overwritten
 * rows of a script's output. With Spark's own Parquet, saveAsTable would drop a table before any extension sees the
 * overwrite. Spark does that unless the format is a TableProvider.
 */
@SuppressWarnings("serial")
public final class DefaultFormat extends ParquetFileFormat implements TableProvider {
  /** The last sentence of each error about the default format. */
  static final String MANUAL = "See docs/reference/catalogs.md#default-formats.";

  /** Reports whether a provider is this class, which means that a statement has specified none. */
  static boolean isDefault(String provider) {
    return DefaultFormat.class.getName().equals(provider);
  }

  /** Returns the error for a statement that must specify its format. */
  static RuntimeException notSufficient(String reason) {
    return new IllegalArgumentException("Table format required: " + reason + " with format() or USING. " + MANUAL);
  }

  /** Spark ignores a TableProvider whose name is in spark.sql.sources.useV1SourceList, as "parquet" is. */
  @Override
  public String shortName() {
    return "default-parquet";
  }

  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return new StructType();
  }

  /**
   * Returns a table that Spark can neither scan nor write, so it uses the file format. Spark 4.3 does so for a write
   * only with V1_BATCH_WRITE.
   */
  @Override
  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> properties) {
    return new Table() {
      @Override
      public String name() {
        return shortName();
      }

      @Override
      public StructType schema() {
        return schema;
      }

      @Override
      public Set<TableCapability> capabilities() {
        return Collections.singleton(TableCapability.V1_BATCH_WRITE);
      }
    };
  }

  /** Matches the inherited equals, for which this format equals Spark's own. */
  @Override
  public int hashCode() {
    return ParquetFileFormat.class.hashCode();
  }

  /** Sends Spark's own class to the tasks. */
  private Object writeReplace() {
    return new ParquetFileFormat();
  }
}

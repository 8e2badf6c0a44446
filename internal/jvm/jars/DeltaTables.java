package firesteel;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.TableCatalog;

/** Looks up the Delta tables of a session. */
final class DeltaTables {
  private DeltaTables() {}

  /** Returns the session catalog, which is Delta Lake's if the session has enabled that. */
  static TableCatalog catalogOf(SparkSession session) {
    return (TableCatalog) ScalaValues.call(session.sessionState().catalogManager(), "v2SessionCatalog");
  }

  /** Returns the mark of the table in a directory, or DELTA if there is none. */
  static Mark markAt(Path dir, SparkSession session) {
    DirectoryFormats formats = new DirectoryFormats(session);
    if (!formats.isTable(dir)) {
      return Mark.DELTA;
    }
    try {
      Path absolute = formats.fileSystemOf(dir).makeQualified(dir);
      return Mark.of(catalogOf(session).loadTable(Identifier.of(new String[] {"delta"}, absolute.toString())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (NoSuchTableException e) { // the session lacks Delta Lake's catalog
      return Mark.DELTA;
    }
  }
}

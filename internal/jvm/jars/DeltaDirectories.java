package firesteel;

import java.io.IOException;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.parquet.ParquetFileFormat;

/**
 * Rejects a read of a Delta table's directory as Parquet, which would return the rows of all its versions. If a team
 * catalog has made Delta Lake the default format, a script that names no format writes such directories.
 */
final class DeltaDirectories {
  private DeltaDirectories() {}

  /** Checks only the first path of a read, because a wildcard can match thousands. */
  static void checkRead(SparkSession session, LogicalPlan plan) {
    boolean defaultsToDelta = session.sessionState().conf().defaultDataSourceName().equalsIgnoreCase("delta");
    Path dir = defaultsToDelta ? firstParquetPath(plan) : null;
    if (dir == null) {
      return;
    }
    while (dir.getName().contains("=")) { // a partition
      dir = dir.getParent();
    }
    if (exists(session, new Path(dir, "_delta_log"))) {
      throw new IllegalArgumentException("Delta table read as Parquet: " + dir + " also has the files of deleted and "
          + "overwritten rows. Read it with spark.read.format(\"delta\").load(PATH), or write it with "
          + "format(\"parquet\"). See docs/user-guide/team-tables.md.");
    }
  }

  /** Returns null unless a plan reads Parquet files by their paths. */
  private static Path firstParquetPath(LogicalPlan plan) {
    if (!(plan instanceof LogicalRelation)) {
      return null;
    }
    LogicalRelation read = (LogicalRelation) plan;
    if (read.catalogTable().isDefined() || !(read.relation() instanceof HadoopFsRelation)) {
      return null;
    }
    HadoopFsRelation files = (HadoopFsRelation) read.relation();
    if (!(files.fileFormat() instanceof ParquetFileFormat) || !(files.location() instanceof InMemoryFileIndex)) {
      return null;
    }
    try { // the method's return type depends on the version of Scala
      Object roots = FileIndex.class.getMethod("rootPaths").invoke(files.location());
      scala.collection.Iterator<?> paths = ((scala.collection.Iterable<?>) roots).iterator();
      return paths.hasNext() ? (Path) paths.next() : null;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("paths of a read not checked with this Spark version: " + e, e);
    }
  }

  private static boolean exists(SparkSession session, Path path) {
    try {
      return path.getFileSystem(session.sessionState().newHadoopConf()).exists(path);
    } catch (IOException e) { // HDFS denies a path below a file, and the read reports any other problem
      return false;
    }
  }
}

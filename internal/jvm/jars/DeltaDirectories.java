package firesteel;

import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.SaveIntoDataSourceCommand;
import org.apache.spark.sql.execution.datasources.parquet.ParquetFileFormat;
import scala.Option;

/**
 * Keeps a directory from being used both as Parquet and as a Delta table. A script that names no format does that
 * once a team catalog has made Delta Lake the default.
 */
final class DeltaDirectories {
  private static final String LOG = "_delta_log";
  private static final String MANUAL = " See docs/user-guide/team-tables.md.";

  private DeltaDirectories() {}

  static void check(SparkSession session, LogicalPlan plan) {
    if (!session.sessionState().conf().defaultDataSourceName().equalsIgnoreCase("delta")) {
      return;
    }
    if (plan instanceof SaveIntoDataSourceCommand) {
      checkWrite(session, (SaveIntoDataSourceCommand) plan);
    } else {
      checkRead(session, plan);
    }
  }

  /** Delta Lake would begin a table without the existing rows, and VACUUM would delete their files. */
  private static void checkWrite(SparkSession session, SaveIntoDataSourceCommand write) {
    Option<String> path = write.options().get("path");
    if (path.isEmpty() || !write.dataSource().getClass().getSimpleName().equals("DeltaDataSource")) {
      return;
    }
    Path dir = new Path(path.get());
    Path log = new Path(dir, LOG);
    // A concurrent first write creates the log before its files, so the log is checked again.
    if (!exists(session, log) && hasParquetFiles(session, dir) && !exists(session, log)) {
      throw new IllegalArgumentException("Parquet directory written as Delta: a Delta table in " + dir + " would lack "
          + "its existing rows. Write with format(\"parquet\"), or first run CONVERT TO DELTA." + MANUAL);
    }
  }

  private static boolean hasParquetFiles(SparkSession session, Path dir) {
    try {
      FileStatus[] entries = dir.getFileSystem(session.sessionState().newHadoopConf()).listStatus(dir);
      return Arrays.stream(entries).anyMatch(entry -> entry.getPath().getName().matches(".*\\.parquet|.+=.*"));
    } catch (IOException e) { // it is new, or the write reports the problem
      return false;
    }
  }

  /** Spark would return the rows of all versions. Only the first path counts, as a wildcard can match thousands. */
  private static void checkRead(SparkSession session, LogicalPlan plan) {
    Path dir = firstParquetPath(plan);
    if (dir == null) {
      return;
    }
    while (dir.getName().contains("=")) { // a partition
      dir = dir.getParent();
    }
    if (exists(session, new Path(dir, LOG))) {
      throw new IllegalArgumentException("Delta table read as Parquet: " + dir + " also has the files of deleted and "
          + "overwritten rows. Read it with spark.read.format(\"delta\").load(PATH), or write it with "
          + "format(\"parquet\")." + MANUAL);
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

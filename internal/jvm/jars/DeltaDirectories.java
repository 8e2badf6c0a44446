package firesteel;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.streaming.WriteToStream;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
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
  /** Bounds the requests for one read, whose wildcard can match thousands of paths. */
  private static final int MAX_DIRECTORIES = 16;
  private static final String MANUAL = " See docs/user-guide/team-tables.md.";

  private DeltaDirectories() {}

  /** Checks one node of a statement's plan. */
  static void check(SparkSession session, LogicalPlan plan) {
    if (!session.sessionState().conf().defaultDataSourceName().equalsIgnoreCase("delta")) {
      return;
    }
    if (plan instanceof SaveIntoDataSourceCommand) {
      SaveIntoDataSourceCommand save = (SaveIntoDataSourceCommand) plan;
      Option<String> path = save.options().get("path");
      if (path.isDefined() && isOfDelta(save.dataSource(), "DeltaDataSource")) {
        checkDeltaWrite(session, new Path(path.get()));
      }
    } else if (plan instanceof WriteToStream && isOfDelta(((WriteToStream) plan).sink(), "DeltaSink")) {
      checkDeltaWrite(session, (Path) call(((WriteToStream) plan).sink(), "path"));
    } else if (plan instanceof InsertIntoHadoopFsRelationCommand) {
      checkFileWrite(session, (InsertIntoHadoopFsRelationCommand) plan);
    } else {
      parquetDirectories(plan).forEach(dir -> checkRead(session, dir));
    }
  }

  private static boolean isOfDelta(Object object, String simpleName) {
    return object.getClass().getName().endsWith(".delta.sources." + simpleName);
  }

  /** A Delta table ignores files that are not in its log. An overwrite deletes the log too. */
  private static void checkFileWrite(SparkSession session, InsertIntoHadoopFsRelationCommand write) {
    Path dir = withoutPartitions(write.outputPath());
    if (write.mode() == SaveMode.Append && exists(session, new Path(dir, LOG))) {
      throw new IllegalArgumentException("Files appended to a Delta table: the table in " + dir + " would lack their "
          + "rows. Write with format(\"delta\")." + MANUAL);
    }
  }

  /** Delta Lake would begin a table without the existing rows, and VACUUM would delete their files. */
  private static void checkDeltaWrite(SparkSession session, Path dir) {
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

  /** Spark would return the rows of all versions. */
  private static void checkRead(SparkSession session, Path dir) {
    if (exists(session, new Path(dir, LOG))) {
      throw new IllegalArgumentException("Delta table read as Parquet: " + dir + " also has the files of deleted and "
          + "overwritten rows. Read it with spark.read.format(\"delta\").load(PATH), or write it with "
          + "format(\"parquet\")." + MANUAL);
    }
  }

  /** Returns the first directories that a plan reads as Parquet by their paths. */
  private static Set<Path> parquetDirectories(LogicalPlan plan) {
    Set<Path> dirs = new HashSet<>();
    if (!(plan instanceof LogicalRelation)) {
      return dirs;
    }
    LogicalRelation read = (LogicalRelation) plan;
    if (read.catalogTable().isDefined() || !(read.relation() instanceof HadoopFsRelation)) {
      return dirs;
    }
    HadoopFsRelation files = (HadoopFsRelation) read.relation();
    if (!(files.fileFormat() instanceof ParquetFileFormat) || !(files.location() instanceof InMemoryFileIndex)) {
      return dirs;
    }
    // The method's return type depends on the version of Scala.
    scala.collection.Iterator<?> paths = ((scala.collection.Iterable<?>) call(files.location(), "rootPaths")).iterator();
    while (paths.hasNext() && dirs.size() < MAX_DIRECTORIES) {
      dirs.add(withoutPartitions((Path) paths.next()));
    }
    return dirs;
  }

  private static Path withoutPartitions(Path dir) {
    return dir.getName().contains("=") ? withoutPartitions(dir.getParent()) : dir;
  }

  private static Object call(Object object, String method) {
    try {
      return object.getClass().getMethod(method).invoke(object);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("format of a directory not checked with this Spark version: " + e, e);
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

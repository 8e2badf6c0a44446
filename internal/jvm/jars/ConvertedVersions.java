package firesteel;

import static firesteel.ScalaValues.isA;

import java.util.Map;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.rules.Rule;
import org.apache.spark.sql.catalyst.streaming.StreamingRelationV2;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.execution.datasources.DataSource;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.sources.BaseRelation;
import scala.Option;

/**
 * Rejects a statement that selects versions of a converted table. In stock Spark, the history of that table begins
 * with its conversion as version 0, so a number means another version there. No plan shows whether a program has taken
 * its number from the actual history, or whether it has specified a time instead.
 *
 * <p>The rule runs while Spark resolves a plan, because commands such as MERGE later hide their queries.
 */
final class ConvertedVersions extends Rule<LogicalPlan> {
  private static final String STARTING_VERSION = "startingVersion";
  private static final String STARTING_TIME = "startingTimestamp";

  private final SparkSession session;

  ConvertedVersions(SparkSession session) {
    this.session = session;
  }

  @Override
  public LogicalPlan apply(LogicalPlan plan) {
    if (plan.analyzed()) { // it has been checked in an earlier step of its DataFrame
      return plan;
    }
    checkNode(plan);
    return plan.mapChildren(this::apply);
  }

  private void checkNode(LogicalPlan plan) {
    if (plan instanceof LogicalRelation) {
      checkRead(((LogicalRelation) plan).relation());
    } else if (plan instanceof StreamingRelationV2) {
      checkStream((StreamingRelationV2) plan);
    } else if (isA(plan, "StreamingRelation")) {
      checkStream((DataSource) ScalaValues.call(plan, "dataSource"));
    } else if (isA(plan, "RestoreTableCommand")) {
      checkRestore((Table) ScalaValues.call(plan, "sourceTable"));
    }
  }

  private static void checkRead(BaseRelation relation) {
    if (relation instanceof HadoopFsRelation) {
      Object files = ((HadoopFsRelation) relation).location();
      if (isA(files, "TahoeLogFileIndex") && (Boolean) ScalaValues.call(files, "isTimeTravelQuery")) {
        checkTableOf(files);
      }
    } else if (isA(relation, "DeltaCDFRelation")) {
      checkTableOf(ScalaValues.call(ScalaValues.call(relation, "snapshotWithSchemaMode"), "snapshot"));
    }
  }

  private static void checkStream(StreamingRelationV2 stream) {
    if (startsInHistory(stream.extraOptions())) {
      check(Mark.of(stream.table()), stream.table().name());
    }
  }

  private void checkStream(DataSource source) {
    Map<String, String> options = ScalaValues.toOptions(source.options());
    if (startsInHistory(options) && options.containsKey("path")) {
      Path dir = new Path(options.get("path"));
      check(DeltaTables.markAt(dir, session), dir);
    }
  }

  private static boolean startsInHistory(Map<String, String> options) {
    return options.containsKey(STARTING_TIME) || !options.getOrDefault(STARTING_VERSION, "latest").equals("latest");
  }

  /** Checks the CloneDeltaSource of a CLONE, which is not a node of the plan. */
  static void checkClone(Object source) {
    Object table = ScalaValues.field(source, "sourceTable");
    // The field is lazy, and the constructor of the source has initialized it.
    if (((Option<?>) ScalaValues.field(table, "timeTravelSpec")).isDefined()) {
      checkTableOf(table);
    }
  }

  /** RESTORE also restores the properties, so it could give a table the rules of Parquet again. */
  private static void checkRestore(Table version) {
    checkTableOf(version);
    if (Mark.of(version) == Mark.PARQUET && currentMarkOf(version) != Mark.PARQUET) {
      throw new IllegalArgumentException("Version precedes the conversion: it would give " + version.name()
          + " the rules of Parquet again. Choose a later version from DESCRIBE HISTORY. To restore this one, first set "
          + "the table property " + Mark.PROPERTY + " to true. " + DefaultFormat.MANUAL);
    }
  }

  /** Checks the table of any of Delta Lake's objects that has a log. */
  private static void checkTableOf(Object owner) {
    check(currentMarkOf(owner), ScalaValues.call(ScalaValues.call(owner, "deltaLog"), "dataPath"));
  }

  /** Delta Lake has updated the log when it resolved the version. */
  private static Mark currentMarkOf(Object owner) {
    return Mark.inMetadataOf(ScalaValues.call(ScalaValues.call(owner, "deltaLog"), "unsafeVolatileSnapshot"));
  }

  private static void check(Mark current, Object table) {
    if (current == Mark.CONVERTED) {
      throw new IllegalArgumentException("History precedes the conversion: " + table + " was saved without a format "
          + "and then converted to Delta Lake. Its versions count from its creation, and in stock Spark from its "
          + "conversion. To use the versions that DESCRIBE HISTORY shows, first run ALTER TABLE with "
          + "SET TBLPROPERTIES (" + Mark.PROPERTY + " = false). " + DefaultFormat.MANUAL);
    }
  }
}

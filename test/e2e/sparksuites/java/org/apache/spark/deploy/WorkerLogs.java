package org.apache.spark.deploy;

import java.io.File;

/**
 * Declares workerLogfiles as Spark 3 has it. {@link LocalSparkCluster} overrides it with the return type of Spark 4, and the
 * compiler keeps both, so that one source serves both.
 */
abstract class WorkerLogs {
  public abstract scala.collection.Seq<File> workerLogfiles();
}

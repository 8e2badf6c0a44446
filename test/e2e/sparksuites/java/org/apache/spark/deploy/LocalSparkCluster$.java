package org.apache.spark.deploy;

import org.apache.spark.SparkConf;
import scala.Option;

/** The companion object of {@link LocalSparkCluster}, under the name and with the methods that scalac gives it. */
public final class LocalSparkCluster$ {
  public static final LocalSparkCluster$ MODULE$ = new LocalSparkCluster$();

  private volatile LocalSparkCluster current;

  private LocalSparkCluster$() {}

  /** The cluster that runs, if one does. SparkFunSuite asks for it when a test has failed. */
  public Option<LocalSparkCluster> get() {
    return Option.apply(current);
  }

  /** What SparkContext calls for the master URL local-cluster[workers, cores, memory in MiB]. */
  public LocalSparkCluster apply(int workers, int cores, int memory, SparkConf conf) {
    current = new LocalSparkCluster(workers, cores, memory, conf);
    return current;
  }

  void clear(LocalSparkCluster ended) {
    if (current == ended) {
      current = null;
    }
  }
}

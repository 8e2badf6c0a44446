package firesteel;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.executor.CoarseGrainedExecutorBackend;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockInfo;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerMaster;
import scala.Tuple2;
import scala.collection.Iterable;
import scala.collection.Iterator;

/**
 * Decides when a decommissioned executor exits. Spark lets it exit with its cached blocks if there
 * is no executor to migrate them to, which a block that is cached just before a preemption would
 * not survive. Here it keeps serving such blocks, and migrates them when an executor appears.
 */
final class DecommissionedExit {
  /** The time for which Spark's own thread sleeps before it considers the exit. */
  private static final String SPARK_DELAY = "spark.test.executor.decommission.initial.sleep.millis";
  /** The time for tasks that are on their way, and between two attempts. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final CoarseGrainedExecutorBackend backend;
  private final BlockManager blocks;
  private final SparkConf conf;
  private final Method decommissioned;
  // These two return a Seq, whose class depends on the version of Scala.
  private final Method peers = BlockManager.class.getMethod("getPeers", boolean.class);
  private final Method locations = BlockManagerMaster.class.getMethod("getLocations", BlockId.class);

  private long nextAttempt = System.nanoTime();
  private long nextComparison = System.nanoTime();
  private boolean copiedElsewhere;
  private long idleSince = System.nanoTime();
  private boolean wasBusy;
  private boolean due;
  private boolean exiting;

  DecommissionedExit(CoarseGrainedExecutorBackend backend, SparkEnv env)
      throws ReflectiveOperationException {
    this.backend = backend;
    blocks = env.blockManager();
    conf = env.conf();
    decommissioned = CoarseGrainedExecutorBackend.class.getMethod(
        "org$apache$spark$executor$CoarseGrainedExecutorBackend$$decommissioned");
    conf.set(SPARK_DELAY, Integer.toString(Integer.MAX_VALUE));
  }

  /** Returns whether the application's settings let cached blocks migrate. */
  boolean migratesBlocks() {
    return conf.getBoolean("spark.decommission.enabled", false)
        && conf.getBoolean("spark.storage.decommission.enabled", false)
        && conf.getBoolean("spark.storage.decommission.rddBlocks.enabled", true);
  }

  /** Returns whether Spark would let the executor exit. It must be called regularly. */
  boolean isDue() throws ReflectiveOperationException {
    long now = System.nanoTime();
    boolean busy = backend.executor().numRunningTasks() > 0;
    if (busy || wasBusy) {
      idleSince = now;
    }
    wasBusy = busy;
    if (!(Boolean) decommissioned.invoke(backend)) {
      nextAttempt = now + PAUSE_NANOS;
    } else if (!due) {
      due = now - nextAttempt >= 0 && !busy && hasFinishedMigration();
    }
    return due && !busy;
  }

  private boolean hasFinishedMigration() {
    if (blocks.decommissioner().isEmpty()) {
      return true;
    }
    Tuple2<Object, Object> last = blocks.lastMigrationInfo();
    return (Boolean) last._2() && (Long) last._1() > idleSince;
  }

  /** Exits unless the executor has the only copy of a block, and returns whether it does exit. */
  boolean attempt() {
    if (exiting || System.nanoTime() - nextAttempt < 0) {
      return exiting;
    }
    nextAttempt = System.nanoTime() + PAUSE_NANOS;
    if (hasOnlyCopy() && migratesBlocks() && !executors(peers, blocks, true).isEmpty()) {
      blocks.decommissioner().get().decommissionRddCacheBlocks();
    }
    if (!hasOnlyCopy()) {
      exiting = true;
      backend.exitExecutor(0, "Finished decommissioning", null, true);
    }
    return exiting;
  }

  /** Returns whether the executor is decommissioned, and other executors have all its blocks. */
  boolean isCopiedElsewhere() throws ReflectiveOperationException {
    if ((Boolean) decommissioned.invoke(backend) && System.nanoTime() - nextComparison >= 0) {
      nextComparison = System.nanoTime() + PAUSE_NANOS;
      copiedElsewhere = !hasOnlyCopy();
    }
    return copiedElsewhere;
  }

  /** Does not count the copies on other decommissioned executors, which are no peers. */
  private boolean hasOnlyCopy() {
    Iterator<Tuple2<BlockId, BlockInfo>> all = blocks.blockInfoManager().entries();
    while (all.hasNext()) {
      BlockId id = all.next()._1();
      if (id.isRDD() && Collections.disjoint(
          executors(locations, blocks.master(), id), executors(peers, blocks, true))) {
        return true;
      }
    }
    return false;
  }

  /** Calls a method that asks the driver for executors. */
  private static List<BlockManagerId> executors(Method method, Object owner, Object argument) {
    Iterator<?> found;
    try {
      found = ((Iterable<?>) method.invoke(owner, argument)).iterator();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("no response from the driver", e);
    }
    List<BlockManagerId> all = new ArrayList<>();
    while (found.hasNext()) {
      all.add((BlockManagerId) found.next());
    }
    return all;
  }
}

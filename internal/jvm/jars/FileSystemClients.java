package firesteel;

import java.lang.reflect.Field;
import java.util.AbstractMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.hadoop.fs.FileSystem;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.classic.SparkSession;
import org.apache.spark.sql.internal.SQLConf;
import scala.Option;

/**
 * Gives a session that has its own file system settings, such as fs.s3a.endpoint, its own clients in a server and its
 * executors. Hadoop caches one client for each bucket, with the settings of whichever session has used it first.
 *
 * <p>It takes the place of the map in Hadoop's cache, whose lock guards it.
 */
final class FileSystemClients extends AbstractMap<Object, FileSystem> {
  /** Identifies the clients of a session. Spark passes it to tasks, because it begins with "spark.". */
  private static final String OWNER = "spark.firesteel.service.fileSystems";
  /** Older clients are dropped without being closed, because a query may still be using them. */
  private static final int MAX_OWNERS = 16;

  private final Map<Object, FileSystem> common;
  @SuppressWarnings("serial")
  private final Map<String, Map<Object, FileSystem>> byOwner =
      new LinkedHashMap<String, Map<Object, FileSystem>>(MAX_OWNERS, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Map<Object, FileSystem>> eldest) {
          return size() > MAX_OWNERS;
        }
      };

  private FileSystemClients(Map<Object, FileSystem> common) {
    this.common = common;
  }

  @SuppressWarnings("unchecked")
  static void install() {
    try {
      Field cacheField = FileSystem.class.getDeclaredField("CACHE");
      cacheField.setAccessible(true);
      Object cache = cacheField.get(null);
      Field map = cache.getClass().getDeclaredField("map");
      map.setAccessible(true);
      synchronized (cache) {
        map.set(cache, new FileSystemClients((Map<Object, FileSystem>) map.get(cache)));
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot separate the file systems of sessions with this Hadoop version: " + e, e);
    }
  }

  /** Returns the owner of the current task or session, or null if that has the server's settings. */
  private static String owner() {
    TaskContext task = TaskContext.get();
    if (task != null) {
      return task.getLocalProperty(OWNER);
    }
    if (ServerStorage.isExecutor()) {
      return null;
    }
    Option<SparkSession> session = SparkSession.getActiveSession();
    if (session.isEmpty()) {
      return null;
    }
    SQLConf conf = SQLConf.get();
    boolean hasSettings = conf.getAllConfs().keySet().exists(key -> key.startsWith("fs.") || key.startsWith("dfs."));
    if (hasSettings && !conf.contains(OWNER)) {
      conf.setConfString(OWNER, UUID.randomUUID().toString());
    }
    String owner = conf.getConfString(OWNER, null);
    session.get().sparkContext().setLocalProperty(OWNER, owner); // for the jobs that list files or infer a schema
    return owner;
  }

  private Map<Object, FileSystem> clientsFor(Object key) {
    boolean isLocal = key.toString().contains("@file://"); // that client has the server's working directory
    String owner = isLocal ? null : owner();
    return owner == null ? common : byOwner.computeIfAbsent(owner, unused -> new HashMap<>());
  }

  @Override
  public FileSystem get(Object key) {
    return clientsFor(key).get(key);
  }

  @Override
  public FileSystem put(Object key, FileSystem client) {
    return clientsFor(key).put(key, client);
  }

  @Override
  public FileSystem remove(Object key) {
    return clientsFor(key).remove(key);
  }

  /** Returns the clients that Hadoop closes when the JVM exits. */
  @Override
  public Set<Map.Entry<Object, FileSystem>> entrySet() {
    return common.entrySet();
  }
}

package firesteel;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.Map;
import org.apache.hadoop.fs.FileSystem;
import org.apache.spark.SparkFiles;
import org.apache.spark.sql.classic.SparkSession;
import org.apache.spark.sql.internal.SQLConf$;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Makes a job's directory the base of relative paths on the job's own server, as it is for the job's script.
 *
 * <p>ServerStorage has given the warehouse and Derby absolute paths by then, so they stay in the server's directory.
 * See job_base.go in package servers.
 */
final class JobBase {
  // See package storage.
  static final String PROJECT = "spark.firesteel.storage.baseProject";
  private static final String BASE = "spark.firesteel.storage.base";
  /** Nobody can create this directory. Output in any other would be missing from the job's files. */
  private static final Path NOT_SHARED = Paths.get("/proc/firesteel-job-directory-not-shared-with-server");

  private static boolean decided;

  private JobBase() {}

  static void install() {
    SQLConf$.MODULE$.buildConf(PROJECT).internal().stringConf().transform(JobBase::enter).createOptional();
    SQLConf$.MODULE$.buildConf(BASE).internal().stringConf().createWithDefaultFunction(JobBase::ofActiveSession);
  }

  /** Applies the first value of PROJECT, so that all sessions of the job have one base. */
  private static synchronized String enter(String project) {
    if (decided) {
      return project;
    }
    SparkSession session = SparkSession.active();
    // See announceJobDir in package launch.
    Path announcement = Paths.get(SparkFiles.getRootDirectory(), session.sessionUUID(), project + ".marker");
    try {
      if (Files.exists(announcement) && !hasRelativeWarehouse(session)) {
        Path marker = Paths.get(Files.readAllLines(announcement, StandardCharsets.UTF_8).get(0));
        // NFS can hide another host's new file for a while, so the shared storage is trusted.
        boolean reachable = ServerStorage.isInSharedStorage(marker) || Files.exists(marker);
        ServerStorage.moveBase(reachable ? marker.getParent().getParent() : NOT_SHARED);
      }
    } catch (IOException e) {
      throw new IllegalStateException("job directory not entered: " + e, e);
    }
    decided = true;
    return project;
  }

  /** Reports whether the tables of a catalog would move with the base. Iceberg even stores their relative paths. */
  private static boolean hasRelativeWarehouse(SparkSession session) {
    Map<String, String> settings = CollectionConverters.asJava(session.sessionState().conf().getAllConfs());
    return settings.entrySet().stream().anyMatch(setting ->
        setting.getKey().matches("spark\\.sql\\.catalog\\.[^.]+\\.warehouse")
            && setting.getValue().matches("[^/:][^:]*")
            && isNamedByPath(settings, setting.getKey().replaceFirst("\\.warehouse$", "")));
  }

  /** The warehouse of a REST catalog is a name. */
  private static boolean isNamedByPath(Map<String, String> settings, String catalog) {
    return !settings.getOrDefault(catalog + ".uri", "").startsWith("http");
  }

  /** Returns a local directory as a path, and any other as a URL. */
  private static String ofActiveSession() {
    try {
      org.apache.hadoop.fs.Path base =
          FileSystem.get(SparkSession.active().sessionState().newHadoopConf()).getWorkingDirectory();
      String scheme = base.toUri().getScheme();
      return scheme == null || scheme.equals("file") ? base.toUri().getPath() : base.toString();
    } catch (IOException e) {
      return "";
    }
  }
}

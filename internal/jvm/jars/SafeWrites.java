package firesteel;

import io.delta.storage.HDFSLogStore;
import io.delta.storage.S3SingleDriverLogStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStreamBuilder;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.IOUtils;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.util.functional.CallableRaisingIOE;
import org.apache.parquet.hadoop.ParquetOutputCommitter;
import org.apache.parquet.hadoop.ParquetOutputFormat;
import org.apache.spark.SparkConf;
import org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol;
import org.slf4j.LoggerFactory;

/**
 * Keeps concurrent appends to one table from losing rows. Only the driver runs these classes.
 *
 * <p>Iceberg needs none of them: its catalogs replace a table's metadata atomically.
 */
public final class SafeWrites {
  private SafeWrites() {}

  /** Selects the classes, unless the user has selected others. It must precede the first SparkSession. */
  public static void enable(SparkConf conf) {
    CurrentTables.enable(conf); // a write to an outdated table loses rows too
    conf.setIfMissing("spark.sql.sources.commitProtocolClass", Protocol.class.getName());
    if (conf.contains("spark.delta.logStore.class") || conf.contains("delta.logStore.class")) {
      return;
    }
    if (SafeWrites.class.getResource("/io/delta/storage/LogStore.class") != null) {
      // Both schemes can name one table, whose writers must use the same class.
      selectLogStore(conf, "s3", selectLogStore(conf, "s3a", SafeWrites.class.getName() + "$DeltaOnS3"));
      selectLogStore(conf, "file", SafeWrites.class.getName() + "$DeltaOnFiles");
    } else if (conf.get("spark.sql.extensions", "").contains("io.delta.")) {
      LoggerFactory.getLogger(SafeWrites.class).warn("Concurrent writes to a Delta table can lose rows, because "
          + "Delta Lake is not in the Spark home: add it with clusterctl libraries add delta");
    }
  }

  /** Returns the class that the scheme has now. */
  private static String selectLogStore(SparkConf conf, String scheme, String name) {
    // Delta accepts the key without "spark.". Then executors do not receive it, and list files with the default.
    String key = "delta.logStore." + scheme + ".impl";
    return conf.contains("spark." + key) ? conf.get("spark." + key) : conf.setIfMissing(key, name).get(key);
  }

  /**
   * Gives each write its own staging directory, as Spark does for a dynamic partition overwrite. Otherwise all
   * writes to a table share _temporary/0, which the first one to complete publishes and deletes.
   */
  @SuppressWarnings("serial")
  public static final class Protocol extends SQLHadoopMapReduceCommitProtocol {
    private final String jobId;
    private final boolean dynamicOverwrite;
    private String taskOutput;

    public Protocol(String jobId, String path, boolean dynamicOverwrite) {
      super(jobId, path, dynamicOverwrite);
      this.jobId = jobId;
      this.dynamicOverwrite = dynamicOverwrite;
      taskOutput = path;
    }

    @Override
    public OutputCommitter setupCommitter(TaskAttemptContext context) {
      OutputCommitter stock = super.setupCommitter(context);
      Configuration conf = context.getConfiguration();
      boolean onlyMovesFiles = stock.getClass() == FileOutputCommitter.class
          || stock.getClass() == ParquetOutputCommitter.class
              && ParquetOutputFormat.getJobSummaryLevel(conf) == ParquetOutputFormat.JobSummaryLevel.NONE;
      if (dynamicOverwrite || !onlyMovesFiles) {
        return stock;
      }
      try {
        // Spark deletes a directory of this name after a commit or an abort.
        Path staging = getStagingDir(((FileOutputCommitter) stock).getOutputPath().toString(), jobId);
        taskOutput = staging.toString();
        conf.set(FileOutputFormat.OUTDIR, taskOutput);
        return new Publisher(staging, context);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** Sends Spark's own class to the tasks. */
    private Object writeReplace() {
      return new SQLHadoopMapReduceCommitProtocol(jobId, taskOutput, dynamicOverwrite);
    }
  }

  /** Moves the committed files of one write from its staging directory to the parent directory. */
  private static final class Publisher extends FileOutputCommitter {
    private final Path staging;
    private final Path marker; // tasks recreate deleted directories, but not this file
    private final FileSystem fs;

    Publisher(Path staging, TaskAttemptContext context) throws IOException {
      super(staging, context);
      this.staging = staging;
      marker = new Path(staging, PENDING_DIR_NAME + "/started");
      fs = staging.getFileSystem(context.getConfiguration());
    }

    @Override
    public void setupJob(JobContext context) throws IOException {
      super.setupJob(context);
      fs.create(marker).close();
    }

    @Override
    public void commitJob(JobContext context) throws IOException {
      Path table = staging.getParent();
      if (!fs.exists(marker)) {
        throw new IOException("write to " + table + " not committed: another job has overwritten or deleted it");
      }
      for (FileStatus task : fs.listStatus(getJobAttemptPath(context), p -> !p.getName().equals(PENDING_DIR_NAME))) {
        move(fs.listStatus(task.getPath()), table);
      }
      // With algorithm version 2, tasks commit to this directory. Spark moves the files of the nested one.
      move(fs.listStatus(staging, p -> !p.getName().equals(PENDING_DIR_NAME) && !p.getName().equals(staging.getName())),
          table);
      if (context.getConfiguration().getBoolean(SUCCESSFUL_JOB_OUTPUT_DIR_MARKER, true)) {
        fs.create(new Path(table, SUCCEEDED_FILE_NAME)).close();
      }
    }

    /** Renames only files. If two jobs rename a directory to one new partition, Hadoop nests one in the other. */
    private void move(FileStatus[] entries, Path dir) throws IOException {
      for (FileStatus entry : entries) {
        Path target = new Path(dir, entry.getPath().getName());
        if (!(entry.isDirectory() ? fs.mkdirs(target) : fs.rename(entry.getPath(), target))) {
          throw new IOException("cannot move " + entry.getPath() + " to " + target);
        }
        if (entry.isDirectory()) {
          move(fs.listStatus(entry.getPath()), target);
        }
      }
    }
  }

  /** Creates a commit as a hard link. Delta's own class renames it, which replaces another driver's commit. */
  public static final class DeltaOnFiles extends HDFSLogStore {
    public DeltaOnFiles(Configuration conf) {
      super(conf);
    }

    @Override
    public void write(Path path, Iterator<String> lines, Boolean overwrite, Configuration conf) throws IOException {
      if (overwrite) {
        super.write(path, lines, true, conf);
        return;
      }
      Path temporary = createTempPath(path);
      super.write(temporary, lines, false, conf);
      java.nio.file.Path from = Paths.get(temporary.toUri().getPath());
      java.nio.file.Path to = Paths.get(path.toUri().getPath());
      try {
        Files.createLink(to, from);
      } catch (FileAlreadyExistsException e) {
        if (!Files.isSameFile(to, from)) { // NFS can repeat a request that has succeeded
          throw e;
        }
      } catch (FileSystemException e) {
        LoggerFactory.getLogger(SafeWrites.class).warn("Concurrent writes to a Delta table can lose rows, because "
            + "its file system has rejected a hard link: " + e);
        Files.move(from, to);
      } finally {
        path.getFileSystem(conf).delete(temporary, false);
      }
    }
  }

  /**
   * Creates a commit with If-None-Match, after checking that the store enforces that. Delta's own class does so only
   * in recent versions of Delta and Hadoop, and trusts the store.
   */
  public static final class DeltaOnS3 extends S3SingleDriverLogStore {
    /** A bucket's setting with which its owner accepts Delta's own class. */
    private static final String SINGLE_WRITER = "firesteel.single.writer";
    /** The option and the capability of S3A's own conditional write, from Hadoop 3.4.2. */
    private static final String CONDITIONAL = "fs.option.create.conditional.overwrite";
    private static final int MAX_CONFLICTS = 7;
    private static final Set<URI> checkedBuckets = ConcurrentHashMap.newKeySet();

    public DeltaOnS3(Configuration conf) {
      super(conf);
    }

    @Override
    public void write(Path path, Iterator<String> lines, Boolean overwrite, Configuration conf) throws IOException {
      FileSystem fs = path.getFileSystem(conf);
      boolean s3a = hasMethod(fs, "getRequestFactory"); // a site can have another connector for s3://
      if (overwrite || !s3a || fs.getConf().getBoolean("fs.s3a." + SINGLE_WRITER, false)) {
        super.write(path, lines, overwrite, conf);
        return;
      }
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      while (lines.hasNext()) {
        content.write((lines.next() + "\n").getBytes(StandardCharsets.UTF_8));
      }
      if (!checkedBuckets.contains(fs.getUri())) {
        checkStore(fs, createTempPath(path));
        checkedBuckets.add(fs.getUri());
      }
      create(fs, path, content.toByteArray(), fs.hasPathCapability(path, CONDITIONAL));
    }

    private static void checkStore(FileSystem fs, Path probe) throws IOException {
      String remedy = ". If each table has only one writer at a time, set spark.hadoop.fs.s3a.bucket."
          + fs.getUri().getHost() + "." + SINGLE_WRITER + "=true";
      try { // S3A would log the expected rejection at length
        create(fs, probe, new byte[] {1}, false);
        create(fs, probe, new byte[] {2}, false);
      } catch (FileAlreadyExistsException expected) {
        if (isRejection(expected.getCause())) {
          return;
        }
        throw new IOException("conditional write to " + fs.getUri() + " failed" + remedy, expected.getCause());
      } catch (IOException e) {
        throw new IOException("conditional write to " + fs.getUri() + " failed (" + e + ")" + remedy, e);
      } finally {
        fs.delete(probe, false);
      }
      throw new IOException("the object store of " + fs.getUri() + " ignores If-None-Match, so concurrent writes to "
          + "a Delta table would lose rows: upgrade the store" + remedy);
    }

    /** Throws FileAlreadyExistsException if the object has other content. Delta then tries the next version. */
    private static void create(FileSystem fs, Path path, byte[] content, boolean byHadoop) throws IOException {
      for (int conflicts = 0; ; conflicts++) {
        try {
          if (byHadoop) {
            FSDataOutputStreamBuilder<?, ?> file = fs.createFile(path);
            try (OutputStream out = file.overwrite(true).recursive().must(CONDITIONAL, true).build()) {
              out.write(content);
            }
          } else {
            putWithRetries(fs, path, content);
          }
          return;
        } catch (IOException failure) {
          byte[] stored = contentOf(fs, path);
          if (Arrays.equals(stored, content)) { // only a response was lost
            return;
          } else if (stored != null) {
            throw (IOException) new FileAlreadyExistsException(path.toString()).initCause(failure);
          } else if (!isRejection(failure) || conflicts == MAX_CONFLICTS) {
            throw failure;
          }
        }
        try { // the request has met another one, which has not created the object
          Thread.sleep(100L << conflicts);
        } catch (InterruptedException e) {
          throw (IOException) new InterruptedIOException(path.toString()).initCause(e);
        }
      }
    }

    /** Returns null if the object does not exist. */
    private static byte[] contentOf(FileSystem fs, Path path) throws IOException {
      ByteArrayOutputStream stored = new ByteArrayOutputStream();
      try (InputStream in = fs.open(path)) {
        IOUtils.copyBytes(in, stored, 1 << 16);
      } catch (FileNotFoundException e) {
        return null;
      }
      return stored.toByteArray();
    }

    /** Reports whether the store has rejected a conditional write because of an object, or of another request. */
    private static boolean isRejection(Throwable failure) {
      return (failure + " " + failure.getCause()).matches("(?s).*(Status Code: (409|412)|Precondition).*");
    }

    /** Applies the retry policy of S3A to everything but a rejection. */
    private static void putWithRetries(FileSystem fs, Path path, byte[] content) throws IOException {
      CallableRaisingIOE<IOException> attempt = () -> {
        try {
          put(fs, path, content);
          return null;
        } catch (IOException e) {
          if (e.getCause() instanceof RuntimeException && !isRejection(e)) {
            throw (RuntimeException) e.getCause(); // the policy depends on the exception of the SDK
          }
          return e;
        }
      };
      Object invoker = call(call(fs, "createStoreContext"), "getInvoker");
      IOException rejection = (IOException) call(invoker, "retry", "Delta commit", path.toString(), true, attempt);
      if (rejection != null) {
        throw rejection;
      }
    }

    /** Calls the AWS SDK. */
    private static void put(FileSystem fs, Path path, byte[] content) throws IOException {
      // S3A's request factory applies the settings for encryption and ACLs.
      Object requests = call(fs, "getRequestFactory");
      Object key = call(fs, "pathToKey", path);
      long size = content.length;
      ClassLoader loader = fs.getClass().getClassLoader();
      try {
        if (hasMethod(fs, "getS3AInternals")) {
          Object request = call(requests, "newPutObjectRequestBuilder", key, null, size, false); // AWS SDK 2
          Object body = loader.loadClass("software.amazon.awssdk.core.sync.RequestBody")
              .getMethod("fromBytes", byte[].class).invoke(null, content);
          call(call(call(fs, "getS3AInternals"), "getAmazonS3Client", "Delta commit"), "putObject",
              call(call(request, "ifNoneMatch", "*"), "build"), body);
        } else {
          Object request = call(requests, "newPutObjectRequest", key, call(requests, "newObjectMetadata", size),
              new ByteArrayInputStream(content));
          call(request, "putCustomRequestHeader", "If-None-Match", "*");
          Method client = loader.loadClass("org.apache.hadoop.fs.s3a.S3AFileSystem")
              .getDeclaredMethod("getAmazonS3Client"); // the public method logs a warning for each call
          client.setAccessible(true);
          call(client.invoke(fs), "putObject", request);
        }
      } catch (ReflectiveOperationException e) {
        throw new IOException(e);
      }
    }

    private static boolean hasMethod(Object target, String name) {
      return Arrays.stream(target.getClass().getMethods()).anyMatch(method -> method.getName().equals(name));
    }

    /** Calls a method of hadoop-aws or an AWS SDK, whose classes differ between Spark versions. */
    private static Object call(Object target, String name, Object... arguments) throws IOException {
      for (Method method : target.getClass().getMethods()) {
        if (method.getName().equals(name)) {
          try {
            method.setAccessible(true); // of a class that is not public
            return method.invoke(target, arguments);
          } catch (IllegalArgumentException overload) {
            continue;
          } catch (InvocationTargetException e) {
            throw new IOException(e.getCause());
          } catch (IllegalAccessException e) {
            throw new IOException(e);
          }
        }
      }
      throw new IOException("unsupported version of S3A: " + target.getClass().getName() + "." + name + " not found");
    }
  }
}

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter;
import org.apache.spark.internal.io.FileNameSpec;
import org.apache.spark.internal.io.HadoopMapReduceCommitProtocol;
import scala.Option;

/** Committers for shared_paths.py that stage outside the output directory. The option "stage" of a write says where. */
public final class Staging {
  /** Copies the files below a directory that this host sees. */
  private static void copy(Path from, Path to, Configuration conf) throws IOException {
    FileSystem files = from.getFileSystem(conf);
    files.mkdirs(to);
    for (FileStatus entry : files.exists(from) ? files.listStatus(from) : new FileStatus[0]) {
      if (entry.isDirectory()) {
        copy(entry.getPath(), to, conf);
      } else {
        FileUtil.copy(files, entry.getPath(), files, new Path(to, entry.getPath().getName()), false, conf);
      }
    }
  }

  private static Path stage(JobContext context) {
    return new Path(context.getConfiguration().get("stage"));
  }

  /** Commits to another directory, from which the driver takes the files. */
  public static final class OwnOutput extends FileOutputCommitter {
    private final Path output;

    public OwnOutput(Path output, TaskAttemptContext context) throws IOException {
      super(stage(context), context);
      this.output = output;
    }

    @Override
    public void commitJob(JobContext context) throws IOException {
      copy(stage(context), output, context.getConfiguration());
    }
  }

  /** Gives each task a work path, from which the driver takes the files. */
  public static class WorkPath extends FileOutputCommitter {
    private final Path work;

    public WorkPath(Path output, TaskAttemptContext context) throws IOException {
      super(output, context);
      work = new Path(stage(context), context.getTaskAttemptID().toString());
    }

    @Override
    public Path getWorkPath() {
      return work;
    }

    @Override
    public void commitJob(JobContext context) throws IOException {
      copy(stage(context), getOutputPath(), context.getConfiguration());
    }
  }

  /** Each task delivers its own files and leaves copies behind, so the work path needs no sharing. */
  public static final class Scratch extends WorkPath {
    public Scratch(Path output, TaskAttemptContext context) throws IOException {
      super(output, context);
    }

    @Override
    public boolean needsTaskCommit(TaskAttemptContext context) {
      return true;
    }

    @Override
    public void commitTask(TaskAttemptContext context) throws IOException {
      copy(getWorkPath(), getOutputPath(), context.getConfiguration());
    }

    @Override
    public void commitJob(JobContext context) {}
  }

  /** Stages in PATH.inprogress, which no field or committer names, and renames that. */
  public static final class Beside extends HadoopMapReduceCommitProtocol {
    private final String output;

    public Beside(String job, String output, boolean dynamicPartitionOverwrite) {
      super(job, output, dynamicPartitionOverwrite);
      this.output = output;
    }

    @Override
    public String newTaskTempFile(TaskAttemptContext context, Option<String> directory, FileNameSpec name) {
      return output + ".inprogress/" + UUID.randomUUID() + name.suffix();
    }

    @Override
    public OutputCommitter setupCommitter(TaskAttemptContext context) {
      try {
        return new FileOutputCommitter(null, context) {
          @Override
          public void commitJob(JobContext job) throws IOException {
            FileSystem.getLocal(job.getConfiguration()).rename(new Path(output + ".inprogress"), new Path(output));
          }
        };
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

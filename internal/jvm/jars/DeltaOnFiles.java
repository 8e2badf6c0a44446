package firesteel;

import io.delta.storage.HDFSLogStore;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.Iterator;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.slf4j.LoggerFactory;

/** Creates a commit as a hard link. Delta's own class renames it, which replaces another driver's commit. */
public final class DeltaOnFiles extends HDFSLogStore {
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
      LoggerFactory.getLogger(DeltaOnFiles.class).warn("Concurrent writes to a Delta table can lose rows, because "
          + "its file system has rejected a hard link: " + e);
      Files.move(from, to);
    } finally {
      path.getFileSystem(conf).delete(temporary, false);
    }
  }
}

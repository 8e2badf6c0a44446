import java.io.File;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Paths;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.crypto.key.KeyProvider;
import org.apache.hadoop.crypto.key.KeyProviderFactory;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DFSTestUtil;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.security.alias.CredentialProvider;
import org.apache.hadoop.security.alias.CredentialProviderFactory;

/**
 * Runs a standby NameNode, an active one and three DataNodes on loopback until standard input ends. Arguments: a data
 * directory, and a file that is stored as app.jar in /plain, /zone (encrypted), /ec (erasure coded), /private and
 * /corrupt. The data directory also gets s3.jceks, a credential store with an S3 access key.
 */
public class MiniHdfs {
  public static void main(String[] args) throws Exception {
    Configuration conf = new Configuration();
    conf.set("hadoop.security.credential.provider.path", "jceks://file" + args[0] + "/s3.jceks");
    CredentialProvider credentials = CredentialProviderFactory.getProviders(conf).get(0);
    credentials.createCredentialEntry("fs.s3a.bucket.stored.access.key", "stored".toCharArray());
    credentials.flush();

    String keyStore = "jceks://file" + args[0] + "/zone.jceks";
    KeyProvider keys = KeyProviderFactory.get(new URI(keyStore), conf);
    keys.createKey("zone", new KeyProvider.Options(conf));
    keys.flush();
    conf.set("hadoop.security.key.provider.path", keyStore);
    MiniDFSCluster cluster = new MiniDFSCluster.Builder(conf, new File(args[0], "dfs"))
        .nnTopology(MiniDFSNNTopology.simpleHATopology()).numDataNodes(3).build();
    cluster.transitionToActive(1);
    cluster.waitActive();

    DistributedFileSystem fs = cluster.getFileSystem(1);
    fs.mkdirs(new Path("/zone"));
    fs.createEncryptionZone(new Path("/zone"), "zone");
    fs.mkdirs(new Path("/ec"));
    fs.enableErasureCodingPolicy("XOR-2-1-1024k");
    fs.setErasureCodingPolicy(new Path("/ec"), "XOR-2-1-1024k");
    byte[] content = Files.readAllBytes(Paths.get(args[1]));
    for (String dir : new String[] {"/plain", "/zone", "/ec", "/private", "/corrupt"}) {
      try (OutputStream out = fs.create(new Path(dir, "app.jar"))) {
        out.write(content);
      }
    }
    fs.setPermission(new Path("/private"), new FsPermission((short) 0700));
    cluster.corruptBlockOnDataNodes(DFSTestUtil.getFirstBlock(fs, new Path("/corrupt/app.jar")));

    System.out.println("READY " + cluster.getNameNodePort(0) + " " + cluster.getNameNodePort(1) + " "
        + cluster.getNameNode(1).getHttpAddress().getPort());
    while (System.in.read() >= 0) {}
    Runtime.getRuntime().halt(0);
  }
}

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;

/**
 * Takes the place of the Connect server below ServerStorage. Each line of its input is a statement, which runs in a new
 * thread, "conf KEY" or "interrupt a writer". It responds with "OK ROWS", or with "ERROR" and the message that a client
 * would receive.
 */
public final class Server {
  public static void main(String[] args) throws Exception {
    SparkSession server = SparkSession.builder().master("local[1]").getOrCreate();
    server.newSession().conf().set("spark.firesteel.storage.place", "1:users/ana/default");
    SparkSession session = server.newSession();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String statement = line;
      Thread execution = new Thread(() -> System.out.println(respond(session, statement).replace('\n', ' ')));
      execution.start();
      execution.join();
    }
    System.exit(0);
  }

  /** Ends a task as if it had been killed after a write. */
  private static void writeAndInterrupt() throws IOException {
    try (OutputStream file = FileSystem.getLocal(new Configuration()).create(new Path("interrupted"))) {
      file.write(1);
    }
    Thread.currentThread().interrupt();
  }

  private static String respond(SparkSession session, String line) {
    try {
      if (line.startsWith("conf ")) {
        return "OK " + session.conf().get(line.substring("conf ".length()));
      }
      if (line.equals("interrupt a writer")) {
        session.range(0, 1, 1, 1).javaRDD().foreach(unused -> writeAndInterrupt());
        return "OK ";
      }
      return "OK " + session.sql(line).collectAsList().stream().map(row -> row.mkString(","))
          .collect(Collectors.joining(" "));
    } catch (Throwable e) {
      e.printStackTrace();
      return "ERROR " + e.getMessage();
    }
  }
}

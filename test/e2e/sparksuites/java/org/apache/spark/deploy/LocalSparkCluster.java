package org.apache.spark.deploy;

import java.io.File;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.spark.SparkConf;

/**
 * Takes the place of Spark's own class of this name: a context with the master URL local-cluster[...] runs on Firesteel.
 *
 * <p>The cluster is made of processes that the program which started this JVM runs. It is asked by HTTP, at the address in
 * the environment variable FIRESTEEL_SUITES (sparksuites/server.go).
 */
public class LocalSparkCluster extends WorkerLogs {
  private static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final String request;
  private String id;
  private int webPort = -1;

  LocalSparkCluster(int workers, int cores, int memory, SparkConf conf) {
    StringBuilder form = new StringBuilder("workers=" + workers + "&cores=" + cores + "&memory=" + memory);
    for (scala.Tuple2<String, String> setting : conf.getAll()) {
      form.append('&').append(encode(setting._1())).append('=').append(encode(setting._2()));
    }
    // Tests set this variable in their SparkConf, where Spark's Worker looks for it.
    String publicName = conf.getenv("SPARK_PUBLIC_DNS");
    if (publicName != null) {
      form.append("&SPARK_PUBLIC_DNS=").append(encode(publicName));
    }
    request = form.toString();
  }

  /** Starts the cluster and returns the URL of each master. */
  public String[] start() {
    // Tests give their own class path to executors. Without the directory of this class at its start, executors can use
    // the archive of classes (test/harness/spark/java.go).
    String path = System.getProperty("java.class.path");
    String first = System.getProperty("firesteel.suites.first");
    if (first != null && !path.startsWith(first)) {
      System.setProperty("java.class.path", first + path.substring(path.indexOf(':')));
    }
    String[] lines = post("/start", request).split("\n");
    id = lines[0];
    webPort = Integer.parseInt(lines[1]);
    return Arrays.copyOfRange(lines, 2, lines.length);
  }

  /** Ends all processes of the cluster. */
  public void stop() {
    if (id != null) {
      post("/stop", "id=" + encode(id));
      id = null;
    }
    LocalSparkCluster$.MODULE$.clear(this);
  }

  public int masterWebUIPort() {
    return webPort;
  }

  /** Returns no file: the executors' logs stay in the folder of the run. */
  @Override
  @SuppressWarnings("unchecked")
  public scala.collection.immutable.Seq<File> workerLogfiles() {
    return (scala.collection.immutable.Seq<File>) (Object) scala.collection.immutable.Nil$.MODULE$;
  }

  private static String encode(String s) {
    return URLEncoder.encode(s, StandardCharsets.UTF_8);
  }

  private static String post(String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(System.getenv("FIRESTEEL_SUITES") + path))
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    // A test may interrupt the thread that stops its context. The cluster must end all the same.
    CompletableFuture<HttpResponse<String>> pending = CLIENT.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    boolean interrupted = false;
    try {
      while (true) {
        try {
          HttpResponse<String> answer = pending.get();
          if (answer.statusCode() != 200) {
            throw new IllegalStateException("Firesteel " + path + ": " + answer.body());
          }
          return answer.body();
        } catch (InterruptedException e) {
          interrupted = true;
        } catch (ExecutionException e) {
          throw new IllegalStateException("Firesteel " + path, e.getCause());
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}

import java.io.BufferedReader;
import java.io.PrintStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;

/**
 * A driver that follows commands, which it reads from a Unix socket; package test/harness/scripted describes them. Beside those it
 * knows throw, conf, app (which makes an application) and work (which runs a job of it).
 */
public final class ScriptedDriver {
  private static JavaSparkContext sc;
  private static PrintStream controller;

  public static void main(String[] args) throws Exception {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    channel.connect(UnixDomainSocketAddress.of(args[1]));
    controller = new PrintStream(Channels.newOutputStream(channel), true, StandardCharsets.UTF_8);
    controller.println("hello " + args[2] + " " + Path.of("").toAbsolutePath().getFileName() + " " + ProcessHandle.current().pid());
    for (String line : args[3].split("\n")) {
      follow(line.trim(), args[2]);
    }
    BufferedReader lines = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      follow(line, args[2]);
    }
    Runtime.getRuntime().halt(97); // the controller is gone
  }

  private static void follow(String line, String name) throws Exception {
    String[] words = line.split(" ", 2);
    switch (words[0]) {
      case "":
        return;
      case "exit":
        if (sc != null) {
          sc.stop();
        }
        System.exit(Integer.parseInt(words[1]));
        return;
      case "throw": // ends the driver by an exception
        throw new IllegalStateException(words[1]);
      case "ignore-term":
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
          try {
            Thread.sleep(Long.MAX_VALUE);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        }));
        controller.println("ignore-term");
        return;
      case "say":
        controller.println(words[1]);
        return;
      case "print":
        System.out.println(words[1]);
        return;
      case "conf": // sends the value of a Spark property
        controller.println("conf " + words[1] + " " + new SparkConf().get(words[1], "(none)"));
        return;
      case "app":
        sc = new JavaSparkContext(new SparkConf().setAppName(name));
        controller.println("app " + sc.sc().applicationId());
        return;
      case "work": // runs a shuffle
        List<Integer> numbers = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
          numbers.add(i);
        }
        controller.println("work " + sc.parallelize(numbers, 4).distinct(2).count());
        return;
      default:
        System.exit(98);
    }
  }
}

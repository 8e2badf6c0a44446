package firesteel;

import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.file.Paths;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import java.util.Random;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.derby.jdbc.EmbeddedDriver;

/**
 * Uses a database as Hive does, with one connection for each transaction. The arguments are the database and a name;
 * the name "plain" selects Derby's own driver. It responds to each line of its input with "OK VALUE" or "ERROR TEXT".
 */
public final class Client {
  private static String plainUrl;
  private static Connection transaction;
  private static volatile boolean rejectShutdown;

  /** Derby's driver, with a shutdown that a test can make fail. */
  public static final class Derby extends EmbeddedDriver {
    @Override
    public Connection connect(String url, Properties info) throws SQLException {
      if (rejectShutdown && info.containsKey("shutdown")) {
        throw new SQLException("injected failure", "XJ001");
      }
      return super.connect(url, info);
    }
  }

  public static void main(String[] args) throws Exception {
    if (args[1].equals("plain")) {
      plainUrl = "jdbc:derby:" + args[0] + ";create=true";
    } else {
      CatalogTurns.Limits limits = new CatalogTurns.Limits();
      limits.turn = Long.getLong("turn", limits.turn);
      limits.longestTurn = Long.getLong("longestTurn", limits.longestTurn);
      limits.idle = Long.getLong("idle", limits.idle);
      limits.report = Long.getLong("report", limits.report);
      limits.silence = Long.getLong("silence", limits.silence);
      Properties attributes = new Properties();
      attributes.setProperty("create", "true");
      CatalogDatabase database = new CatalogDatabase(Paths.get(args[0]), attributes, Derby.class.getName(), () -> {});
      CatalogDriver.turns = new CatalogTurns(database, args[1], limits);
    }
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = (line + " ").split(" ", 2);
      try {
        System.out.println("OK " + run(words[0], words[1].trim()));
      } catch (Throwable e) {
        System.out.println("ERROR " + e);
      }
    }
  }

  private static Object run(String command, String argument) throws Exception {
    switch (command) {
      case "ping":
        return "";
      case "insert":
        insert(argument);
        return "";
      case "write": // until the next line of input
        for (int i = 0; System.in.available() == 0; i++) {
          insert(argument + i);
          System.out.println("COMMITTED " + argument + i);
        }
        return "";
      case "begin":
        transaction = begin(argument);
        return "";
      case "hold":
        transaction = connect();
        return "";
      case "commit":
        transaction.commit();
        transaction.close();
        return "";
      case "keys":
        return keys();
      case "rejectShutdown":
        return rejectShutdown = Boolean.parseBoolean(argument);
      case "cancel":
        return cancel(argument);
      case "interrupts":
        return writeWithInterrupts(Integer.parseInt(argument));
      case "turns":
        return takeTurns(Integer.parseInt(argument));
      default:
        throw new IllegalArgumentException(command);
    }
  }

  private static Connection connect() throws SQLException {
    Properties login = new Properties();
    login.setProperty("user", "APP");
    login.setProperty("password", "mine");
    return plainUrl == null ? new CatalogDriver().connect(CatalogDriver.URL, login)
        : DriverManager.getConnection(plainUrl, login);
  }

  /** Begins a transaction that writes a key to two tables. The first transaction also creates them. */
  private static Connection begin(String key) throws SQLException {
    Connection connection = connect();
    try (Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      boolean exists;
      try (ResultSet tables = statement.executeQuery("SELECT 1 FROM sys.systables WHERE tablename = 'TBLS'")) {
        exists = tables.next();
      }
      for (String table : new String[] {"tbls", "parts"}) {
        if (!exists) {
          statement.execute("CREATE TABLE " + table + " (name VARCHAR(40) PRIMARY KEY)");
        }
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table + " VALUES ?")) {
          insert.setString(1, key);
          insert.execute();
        }
      }
      return connection;
    } catch (SQLException e) {
      abandon(connection);
      throw e;
    }
  }

  /** Like DataNucleus, it does not close a connection that Derby has closed. */
  private static void abandon(Connection connection) throws SQLException {
    Thread.interrupted();
    if (!connection.isClosed()) {
      connection.rollback();
      connection.close();
    }
  }

  private static void insert(String key) throws SQLException {
    Connection connection = begin(key);
    try {
      connection.commit();
    } finally {
      abandon(connection);
    }
  }

  /** Returns the keys. It fails if the two tables differ, or if a table and its index do. */
  private static String keys() throws SQLException {
    String[] lists = new String[2];
    try (Connection connection = connect(); Statement statement = connection.createStatement()) {
      for (int i = 0; i < lists.length; i++) {
        String table = i == 0 ? "TBLS" : "PARTS";
        StringJoiner keys = new StringJoiner(" ");
        try (ResultSet check = statement.executeQuery("VALUES SYSCS_UTIL.SYSCS_CHECK_TABLE('APP', '" + table + "')")) {
          check.next();
        }
        try (ResultSet rows = statement.executeQuery("SELECT name FROM " + table + " ORDER BY name")) {
          while (rows.next()) {
            keys.add(rows.getString(1));
          }
        }
        lists[i] = keys.toString();
      }
    }
    if (!lists[0].equals(lists[1])) {
      throw new IllegalStateException("a transaction is incomplete");
    }
    return lists[0];
  }

  /** Interrupts an insert once it is waiting, and returns its failure. */
  private static String cancel(String key) throws InterruptedException {
    String[] result = {"inserted"};
    Thread query = new Thread(() -> {
      try {
        insert(key);
      } catch (Throwable e) {
        result[0] = e.getMessage() + ", interrupted=" + Thread.interrupted();
      }
    });
    query.start();
    while (query.isAlive() && query.getState() != Thread.State.TIMED_WAITING) {
      Thread.sleep(1);
    }
    query.interrupt();
    query.join();
    return result[0];
  }

  /** Runs each insert in a thread, as Spark Connect does, and interrupts it at a random time. */
  private static int writeWithInterrupts(int count) throws InterruptedException {
    Random random = new Random(1);
    int failures = 0;
    for (int i = 0; i < count; i++) {
      String key = "interrupted" + i;
      AtomicBoolean committed = new AtomicBoolean();
      Thread query = new Thread(() -> {
        try {
          insert(key);
          committed.set(true);
          System.out.println("COMMITTED " + key);
        } catch (SQLException | CatalogTurns.Unavailable e) {
          // The test checks what has been committed.
        }
      });
      query.start();
      if (i % 10 != 0) {
        LockSupport.parkNanos(random.nextInt(1 << random.nextInt(27)));
        query.interrupt();
      }
      query.join();
      failures += committed.get() ? 0 : 1;
    }
    return failures;
  }

  /** Writes once in each of several turns, and returns the heap in KiB, the threads and the descriptors. */
  private static String takeTurns(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      try (Connection connection = connect(); Statement statement = connection.createStatement()) {
        statement.execute("UPDATE tbls SET name = name");
      }
      while (new File(System.getProperty("derby.system.home"), "metastore_db/db.lck").exists()) {
        Thread.sleep(1);
      }
    }
    for (int i = 0; i < 3; i++) {
      System.gc();
      System.runFinalization();
    }
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1024 + " "
        + ManagementFactory.getThreadMXBean().getThreadCount() + " " + new File("/proc/self/fd").list().length;
  }
}

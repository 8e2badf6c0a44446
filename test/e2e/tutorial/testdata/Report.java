package org.example;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;

/** The JDBC client of docs/reference/connect.md. It prints the total of the tutorial's table. */
public class Report {
  public static void main(String[] args) throws Exception {
    String url = "jdbc:sc://m1.example/;use_ssl=true;token=" + System.getenv("SPARK_CONNECT_AUTHENTICATE_TOKEN");
    try (Connection connection = DriverManager.getConnection(url);
        ResultSet rows = connection.createStatement().executeQuery("SELECT sum(orders) FROM sales")) {
      rows.next();
      System.out.println("total orders: " + rows.getLong(1));
    }
    System.exit(0);
  }
}

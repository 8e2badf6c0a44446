package org.example;

/** The cluster-mode driver of docs/operations/users.md. */
public class Etl {
  public static void main(String[] args) {
    System.out.println("ETL account: " + System.getProperty("user.name"));
  }
}

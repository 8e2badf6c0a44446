/** The content of a Maven package that the site's spark-defaults.conf names. */
public class Site {
  public static long twice(long n) {
    return 2 * n;
  }
}

package firesteel.javax;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import javax.servlet.Filter;
import javax.servlet.FilterChain;
import javax.servlet.FilterConfig;
import javax.servlet.ServletException;
import javax.servlet.ServletRequest;
import javax.servlet.ServletResponse;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;

/**
 * A filter for spark.ui.filters that admits only requests with the driver's token. It is compiled twice:
 * as it is for Spark 3, and with the jakarta packages for Spark 4.
 */
public final class TokenFilter implements Filter {
  private static final String TOKEN = System.getenv("FIRESTEEL_DRIVER_UI_TOKEN");

  @Override
  public void init(FilterConfig config) {}

  @Override
  public void destroy() {}

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (isAuthorized(((HttpServletRequest) request).getHeader("Authorization"))) {
      chain.doFilter(request, response);
      return;
    }
    HttpServletResponse denied = (HttpServletResponse) response;
    denied.setStatus(HttpServletResponse.SC_FORBIDDEN);
    denied.setContentType("text/plain;charset=utf-8");
    denied.getOutputStream().write(bytes(
        "Permission denied: open this application's UI from the web UI of a master, at /proxy/APP-ID/\n"));
  }

  private static boolean isAuthorized(String header) {
    return TOKEN != null && !TOKEN.isEmpty() && header != null
        && MessageDigest.isEqual(bytes(header), bytes("Bearer " + TOKEN));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}

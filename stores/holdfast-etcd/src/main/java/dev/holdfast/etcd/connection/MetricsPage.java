package dev.holdfast.etcd.connection;

import dev.holdfast.spi.TlsManagers;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;

/**
 * The Prometheus {@code /metrics} page of a cluster member. Before 3.6, etcd reports its storage
 * quota only there.
 */
record MetricsPage(String text) {

  static final MetricsPage UNAVAILABLE = new MetricsPage("");

  private static final int BYTES_MAX = 4 << 20;

  /**
   * Downloads the page, or returns {@link #UNAVAILABLE} on an I/O error. Blocks. Sends no password
   * or token, and follows no redirect.
   */
  static MetricsPage fetch(String server, EtcdOptions options, Optional<TlsManagers> managers) {
    try {
      URI uri = URI.create((options.tls() ? "https://" : "http://") + server + "/metrics");
      HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection();
      if (http instanceof HttpsURLConnection https) {
        https.setSSLSocketFactory(
            options.tlsSettings().load(managers).newContext().getSocketFactory());
      }
      http.setInstanceFollowRedirects(false);
      http.setRequestProperty("Connection", "close");
      http.setConnectTimeout((int) options.timeout().toMillis());
      http.setReadTimeout((int) options.timeout().toMillis());
      try (InputStream in = http.getInputStream()) {
        return new MetricsPage(new String(in.readNBytes(BYTES_MAX), StandardCharsets.UTF_8));
      } finally {
        http.disconnect();
      }
    } catch (IOException | IllegalArgumentException e) {
      return UNAVAILABLE;
    }
  }

  /** Returns the server version, or an empty string if the page lacks it. */
  String version() {
    return firstCapturedGroup("etcd_server_version\\{server_version=\"([^\"]+)\"").orElse("");
  }

  /** Returns the value of a gauge, or zero if the page lacks it. */
  long gauge(String name) {
    return firstCapturedGroup(name + " (-?\\d+(\\.\\d+)?(e\\+\\d+)?)$")
        .map(Double::valueOf)
        .orElse(0.0)
        .longValue();
  }

  private Optional<String> firstCapturedGroup(String lineRegex) {
    return Pattern.compile("(?m)^" + lineRegex)
        .matcher(text)
        .results()
        .findFirst()
        .map(match -> match.group(1));
  }
}

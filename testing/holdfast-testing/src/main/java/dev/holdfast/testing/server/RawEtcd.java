package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A client for etcd's JSON gateway that bypasses Holdfast, for tests that inspect stored data or
 * change it as another program would.
 */
public final class RawEtcd {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern KEY_VALUE = Pattern.compile("\\{\"key\":\"[^}]*}");

  private final String baseUrl;
  private final HttpClient http;

  /** Creates a client without connecting. */
  RawEtcd(String baseUrl, @Nullable SSLContext tls) {
    this.baseUrl = baseUrl;
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
    this.http = (tls == null ? builder : builder.sslContext(tls)).build();
  }

  /**
   * A stored key-value pair.
   *
   * @param key the key
   * @param value its value
   * @param createRevision the revision at which it was created
   * @param modRevision the revision at which it was last written
   * @param lease its lease; 0 if none
   */
  public record StoredKey(
      String key, String value, long createRevision, long modRevision, long lease) {}

  /**
   * Sends a request and returns the response body.
   *
   * @param path relative to {@code /v3/}, such as {@code kv/range}
   * @throws UncheckedIOException if there is no response, or an error response
   */
  public String call(String path, String json) {
    return send(post(path, json));
  }

  /**
   * Like {@link #call}, authenticated as {@code root} with the password given to {@link
   * #enableAuth}.
   */
  public void callAsRoot(String password, String path, String json) {
    String login =
        call("auth/authenticate", "{\"name\":\"root\",\"password\":\"" + password + "\"}");
    send(post(path, json).header("Authorization", field(login, "token")));
  }

  private HttpRequest.Builder post(String path, String json) {
    return HttpRequest.newBuilder(URI.create(baseUrl + "/v3/" + path))
        .POST(HttpRequest.BodyPublishers.ofString(json));
  }

  /** Reads one metric by its full name, including any labels; 0 if it is absent. */
  public long metric(String metric) {
    return metrics().getOrDefault(metric, 0.0).longValue();
  }

  /** Reads all metrics, keyed by their full names, including labels. */
  public Map<String, Double> metrics() {
    String page = send(HttpRequest.newBuilder(URI.create(baseUrl + "/metrics")).GET());
    Map<String, Double> metrics = new HashMap<>();
    page.lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> {
          int end = line.lastIndexOf(' ');
          metrics.put(line.substring(0, end), Double.valueOf(line.substring(end + 1)));
        });
    return metrics;
  }

  private String send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> response =
          http.send(request.timeout(TIMEOUT).build(), BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException(
            "etcd responded with " + response.statusCode() + ": " + response.body());
      }
      return response.body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new IOException("Interrupted", e));
    }
  }

  /** Returns the keys with an ASCII prefix; an empty prefix matches all keys. */
  public List<StoredKey> keys(String prefix) {
    String response = call("kv/range", range(prefix));
    List<StoredKey> keys = new ArrayList<>();
    Matcher matcher = KEY_VALUE.matcher(response);
    while (matcher.find()) {
      String entry = matcher.group();
      keys.add(
          new StoredKey(
              fromBase64(field(entry, "key")),
              fromBase64(field(entry, "value")),
              number(field(entry, "create_revision")),
              number(field(entry, "mod_revision")),
              number(field(entry, "lease"))));
    }
    return keys;
  }

  /** Deletes the keys with an ASCII prefix. */
  public void delete(String prefix) {
    call("kv/deleterange", range(prefix));
  }

  /**
   * Writes a key.
   *
   * @param lease the lease to attach it to; 0 for none
   */
  public void put(String key, String value, long lease) {
    call(
        "kv/put",
        "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%d\"}"
            .formatted(toBase64(key), toBase64(value), lease));
  }

  /** Revokes a lease, which deletes its keys. Has no effect if the lease no longer exists. */
  public void revoke(long lease) {
    try {
      call("lease/revoke", "{\"ID\":\"" + lease + "\"}");
    } catch (UncheckedIOException failed) {
      if (!String.valueOf(failed.getMessage()).contains("lease not found")) {
        throw failed;
      }
    }
  }

  /** Compacts the history up to the current revision. */
  public void compact() {
    String revision = field(call("kv/range", range("/")), "revision");
    call("kv/compaction", "{\"revision\":\"" + revision + "\",\"physical\":true}");
  }

  /** Transfers leadership to the member with the given id. Must be called on the leader. */
  public void moveLeader(String member) {
    call("maintenance/transfer-leadership", "{\"targetID\":\"" + member + "\"}");
  }

  /**
   * Creates a user and a role of the same name that can read and write only the keys with an ASCII
   * prefix.
   */
  public void addUser(String user, String password, String prefix) {
    call("auth/role/add", "{\"name\":\"" + user + "\"}");
    call(
        "auth/role/grant",
        "{\"name\":\"%s\",\"perm\":{\"permType\":\"READWRITE\",%s}"
            .formatted(user, range(prefix).substring(1) + "}"));
    call("auth/user/add", "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, password));
    call("auth/user/grant", "{\"user\":\"%s\",\"role\":\"%s\"}".formatted(user, user));
  }

  /** Creates the {@code root} user with the given password and enables authentication. */
  public void enableAuth(String password) {
    call("auth/user/add", "{\"name\":\"root\",\"password\":\"" + password + "\"}");
    call("auth/role/add", "{\"name\":\"root\"}");
    call("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    call("auth/enable", "{}");
  }

  /** The leader's member id; {@code 0} if there is no leader. */
  public String leader() {
    String leader = field(call("maintenance/status", "{}"), "leader");
    return leader.isEmpty() ? "0" : leader;
  }

  /** This member's release, such as {@code 3.5.13}. */
  public String version() {
    return field(call("maintenance/status", "{}"), "version");
  }

  /** This member's id. */
  public String member() {
    return field(call("maintenance/status", "{}"), "member_id");
  }

  private static String range(String prefix) {
    if (prefix.isEmpty()) {
      // In etcd, the range from a zero byte to a zero byte ("AA==" in Base64) selects all keys.
      return "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
    }
    int last = prefix.length() - 1;
    String end = prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    return "{\"key\":\"%s\",\"range_end\":\"%s\"}".formatted(toBase64(prefix), toBase64(end));
  }

  private static String toBase64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String fromBase64(String text) {
    return new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8);
  }

  private static long number(String text) {
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  /** Extracts a field of a flat JSON object; numbers are returned as strings. */
  private static String field(String json, String name) {
    Matcher found =
        Pattern.compile(String.format(Locale.ROOT, "\"%s\":\"?([^\",}]*)", name)).matcher(json);
    return found.find() ? found.group(1) : "";
  }
}

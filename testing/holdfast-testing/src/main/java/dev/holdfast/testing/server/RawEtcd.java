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
 * An etcd seen past the library, over its JSON gateway: for tests that look at what is stored or do
 * what somebody else would.
 */
public final class RawEtcd {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Pattern KEY_VALUE = Pattern.compile("\\{\"key\":\"[^}]*}");

  private final String baseUrl;
  private final HttpClient http;

  /** Connects to nothing yet. */
  RawEtcd(String baseUrl, @Nullable SSLContext tls) {
    this.baseUrl = baseUrl;
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
    this.http = (tls == null ? builder : builder.sslContext(tls)).build();
  }

  /**
   * A key as it is stored.
   *
   * @param key the key
   * @param value its value
   * @param createRevision the revision at which it was created
   * @param lease its lease; 0 if none
   */
  public record StoredKey(String key, String value, long createRevision, long lease) {}

  /**
   * Calls the server.
   *
   * @param path behind {@code /v3/}, such as {@code kv/range}
   * @param json the request
   * @return the answer
   * @throws UncheckedIOException if there is none, or an error
   */
  public String call(String path, String json) {
    return send(post(path, json));
  }

  /**
   * Calls the server as {@code root}, after {@link #enableAuth}.
   *
   * @param password the password of {@code root}
   * @param path behind {@code /v3/}
   * @param json the request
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

  /**
   * Reads what the server counts.
   *
   * @param metric the full name of a counter, with labels if it has any
   * @return its value; 0 if it does not appear
   */
  public long metric(String metric) {
    return metrics().getOrDefault(metric, 0.0).longValue();
  }

  /**
   * Reads all that the server counts.
   *
   * @return values by the full names, with labels
   */
  public Map<String, Double> metrics() {
    String page = send(HttpRequest.newBuilder(URI.create(baseUrl + "/metrics")).GET());
    Map<String, Double> metrics = new HashMap<>();
    page.lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(
            line -> {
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
        throw new IOException("etcd answers " + response.statusCode() + ": " + response.body());
      }
      return response.body();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UncheckedIOException(new IOException("Interrupted", e));
    }
  }

  /**
   * The keys that begin with a prefix.
   *
   * @param prefix the prefix, of ASCII characters; empty for all keys
   * @return what is stored
   */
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
              number(field(entry, "lease"))));
    }
    return keys;
  }

  /**
   * Deletes the keys that begin with a prefix.
   *
   * @param prefix the prefix, of ASCII characters
   */
  public void delete(String prefix) {
    call("kv/deleterange", range(prefix));
  }

  /**
   * Writes a key.
   *
   * @param key the key
   * @param value the value
   * @param lease the lease that it is to hang on; 0 for none
   */
  public void put(String key, String value, long lease) {
    call(
        "kv/put",
        "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%d\"}"
            .formatted(toBase64(key), toBase64(value), lease));
  }

  /**
   * Ends a lease, and with it what hangs on it, if it has not ended before.
   *
   * @param lease the lease
   */
  public void revoke(long lease) {
    try {
      call("lease/revoke", "{\"ID\":\"" + lease + "\"}");
    } catch (UncheckedIOException failed) {
      if (!String.valueOf(failed.getMessage()).contains("lease not found")) {
        throw failed;
      }
    }
  }

  /** Forgets the history up to now. */
  public void compact() {
    String revision = field(call("kv/range", range("/")), "revision");
    call("kv/compaction", "{\"revision\":\"" + revision + "\",\"physical\":true}");
  }

  /**
   * Lets another member lead; to be called on the one that leads.
   *
   * @param member the other one's id as text
   */
  public void moveLeader(String member) {
    call("maintenance/transfer-leadership", "{\"targetID\":\"" + member + "\"}");
  }

  /**
   * Makes a user who may read and write the keys that begin with a prefix, and no others.
   *
   * @param user the name, also of the role
   * @param password the password
   * @param prefix the prefix, of ASCII characters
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

  /**
   * Makes a user with all rights and lets nobody else in from then on.
   *
   * @param password the password of the user {@code root}
   */
  public void enableAuth(String password) {
    call("auth/user/add", "{\"name\":\"root\",\"password\":\"" + password + "\"}");
    call("auth/role/add", "{\"name\":\"root\"}");
    call("auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    call("auth/enable", "{}");
  }

  /**
   * The member that leads.
   *
   * @return its id as text; {@code 0} if there is none
   */
  public String leader() {
    String leader = field(call("maintenance/status", "{}"), "leader");
    return leader.isEmpty() ? "0" : leader;
  }

  /**
   * This member.
   *
   * @return its id as text
   */
  public String member() {
    return field(call("maintenance/status", "{}"), "member_id");
  }

  private static String range(String prefix) {
    if (prefix.isEmpty()) {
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

  /** A field of a flat object; numbers come as texts. */
  private static String field(String json, String name) {
    Matcher found =
        Pattern.compile(String.format(Locale.ROOT, "\"%s\":\"?([^\",}]*)", name)).matcher(json);
    return found.find() ? found.group(1) : "";
  }
}

package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * An etcd in which each key has its original revisions, which determine tokens and queues. The rows
 * are {@code lease ID TTL}, {@code key KEY VALUE CREATED MODIFIED LEASE} and {@code revision LAST}.
 */
final class EtcdSampleServer implements SampleServer {

  private final EtcdServer server = EtcdServer.start();
  private final RawEtcd raw = server.raw();
  private final List<Long> sessions = new ArrayList<>();

  EtcdSampleServer(Sample sample) {
    List<List<String>> keys = new ArrayList<>();
    for (List<String> row : sample.rows()) {
      switch (row.getFirst()) {
        case "lease" -> grant(Long.parseLong(row.get(1)), Long.parseLong(row.get(2)));
        case "key" -> keys.add(row);
        default -> replay(keys, Long.parseLong(row.get(1)));
      }
    }
  }

  private void grant(long lease, long seconds) {
    raw.call("lease/grant", "{\"ID\":\"%d\",\"TTL\":%d}".formatted(lease, seconds));
    if (seconds < DOWNTIME.toSeconds()) {
      sessions.add(lease);
    }
  }

  private void replay(List<List<String>> keys, long lastRevision) {
    for (long next = 2; next <= lastRevision; next++) {
      String revision = Long.toString(next);
      String puts =
          keys.stream()
              .filter(key -> key.subList(3, 5).contains(revision))
              .map(key ->
                  "{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\",\"lease\":\"%s\"}}"
                      .formatted(base64(key.get(1)), base64(key.get(2)), key.get(5)))
              .collect(joining(","));
      if (puts.isEmpty()) {
        raw.put("padding", "", 0);
      } else {
        raw.call("kv/txn", "{\"success\":[" + puts + "]}");
      }
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  @Override
  public String address() {
    return server.hostAndPort();
  }

  @Override
  public List<List<String>> dump() {
    List<List<String>> rows = new ArrayList<>();
    List<StoredKey> keys = raw.keys("");
    for (long lease : keys.stream().map(StoredKey::lease).distinct().toList()) {
      if (lease != 0) {
        String reply = raw.call("lease/timetolive", "{\"ID\":\"" + lease + "\"}");
        rows.add(List.of("lease", "" + lease, number(reply, "grantedTTL")));
      }
    }
    for (StoredKey key : keys) {
      String created = Long.toString(key.createRevision());
      String modified = Long.toString(key.modRevision());
      rows.add(List.of("key", key.key(), key.value(), created, modified, "" + key.lease()));
    }
    rows.add(List.of("revision", number(raw.call("maintenance/status", "{}"), "revision")));
    return rows;
  }

  private static String number(String json, String field) {
    return json.replaceFirst("(?s).*\"" + field + "\":\"(\\d+)\".*", "$1");
  }

  @Override
  public void endSessions() {
    sessions.forEach(raw::revoke);
  }

  @Override
  public void close() {
    server.close();
  }
}

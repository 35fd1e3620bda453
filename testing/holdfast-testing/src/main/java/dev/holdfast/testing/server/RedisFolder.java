package dev.holdfast.testing.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The folder that holds one server's configuration, data and log. */
final class RedisFolder {

  /**
   * An extra ACL user with all permissions, so that the test fixtures can connect even if a test
   * restricts the other users.
   */
  static final String HARNESS_USER = "testing";

  static final String HARNESS_PASSWORD = "testing-only";

  private final Path folder;

  private RedisFolder(Path folder) {
    this.folder = folder;
  }

  static RedisFolder create() throws IOException {
    Path folder = TmpfsFolder.create("holdfast-redis-");
    Files.createDirectory(folder.resolve("data"));
    return new RedisFolder(folder);
  }

  Path path() {
    return folder;
  }

  /** Writes the configuration and any ACL file, and returns the path of the configuration. */
  Path writeConfig(RedisServerOptions options, int port) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("bind 127.0.0.1");
    lines.add("dir " + folder.resolve("data"));
    if (!options.sentinel) {
      lines.add("save \"\"");
      lines.add("appendonly no");
      if (options.password != null) {
        // The password for replication. A primary needs it too, in case it becomes a replica.
        lines.add("masterauth " + options.password);
      }
    }
    if (options.certificates == null) {
      lines.add("port " + port);
    } else {
      lines.add("port 0");
      lines.add("tls-port " + port);
      lines.add("tls-cert-file " + options.certificates.serverCertificate());
      lines.add("tls-key-file " + options.certificates.serverKey());
      lines.add("tls-ca-cert-file " + options.certificates.caCertificate());
      lines.add("tls-auth-clients " + (options.clientCertificates ? "yes" : "no"));
      lines.add("tls-replication yes");
      lines.add("tls-cluster yes");
    }
    if (!options.users.isEmpty()) {
      Path acl = folder.resolve("users.acl");
      Files.write(acl, aclLines(options.users, options.password));
      lines.add("aclfile " + acl);
    } else if (options.password != null) {
      lines.add("requirepass " + options.password);
    }
    lines.addAll(options.configLines);
    return Files.write(folder.resolve("redis.conf"), lines);
  }

  /** With an ACL file the password of the default user has to be in that file too. */
  private static List<String> aclLines(Map<String, String> users, @Nullable String password) {
    Map<String, String> all = new LinkedHashMap<>();
    all.put("default", "on ~* &* +@all " + (password == null ? "nopass" : ">" + password));
    all.put(HARNESS_USER, "on ~* &* +@all >" + HARNESS_PASSWORD);
    all.putAll(users);
    return all.entrySet().stream()
        .map(user -> "user " + user.getKey() + " " + user.getValue())
        .toList();
  }

  /** Deletes the server's persisted data. */
  void deleteData() throws IOException {
    FileTree.delete(folder.resolve("data"));
    Files.createDirectory(folder.resolve("data"));
  }

  void delete() throws IOException {
    FileTree.delete(folder);
  }
}

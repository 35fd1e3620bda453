package dev.holdfast.testing.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The startup options of a {@link RedisServer}. */
public final class RedisServerOptions {

  final Path executable;
  final @Nullable String password;
  final Map<String, String> users;
  final @Nullable TestCertificates certificates;
  final boolean clientCertificates;
  final boolean sentinel;
  final boolean steppableClock;
  final boolean firstStart;
  final List<String> configLines;
  final @Nullable Integer port;

  private RedisServerOptions(Builder builder) {
    this.executable = builder.executable();
    this.password = builder.password;
    this.users = new LinkedHashMap<>(builder.users);
    this.certificates = builder.certificates;
    this.clientCertificates = builder.clientCertificates;
    this.sentinel = builder.sentinel;
    this.steppableClock = builder.steppableClock;
    this.firstStart = builder.firstStart;
    this.configLines = List.copyOf(builder.configLines);
    this.port = builder.port;
  }

  /** Configures and starts a server. */
  public static final class Builder {

    private RedisVersion version = RedisVersion.EMBEDDED_6_2;
    private @Nullable Path executable;
    private @Nullable String password;
    private final Map<String, String> users = new LinkedHashMap<>();
    private @Nullable TestCertificates certificates;
    private boolean clientCertificates;
    private boolean sentinel;
    private boolean steppableClock;
    private boolean firstStart;
    private final List<String> configLines = new ArrayList<>();
    private @Nullable Integer port;

    Builder() {}

    /** Selects the server version. Default: {@link RedisVersion#EMBEDDED_6_2}. */
    public Builder version(RedisVersion version) {
      this.version = version;
      return this;
    }

    /** Uses a specific executable, such as Valkey's, instead of a version. */
    public Builder executable(Path executable) {
      this.executable = executable;
      return this;
    }

    /** Sets the default user's password, which must not contain spaces. */
    public Builder password(String password) {
      this.password = password;
      return this;
    }

    /**
     * Adds a user to the server's ACL file, or redefines the user {@code default}.
     *
     * @param rules in ACL file syntax, such as {@code on >secret ~* &* +@all}
     */
    public Builder user(String name, String rules) {
      users.put(name, rules);
      return this;
    }

    /** Accepts only TLS connections. */
    public Builder tls(TestCertificates certificates) {
      this.certificates = certificates;
      return this;
    }

    /** Accepts only TLS connections with a client certificate. */
    public Builder tlsWithClientCertificates(TestCertificates certificates) {
      this.clientCertificates = true;
      return tls(certificates);
    }

    /**
     * Appends a configuration line, such as {@code appendonly yes}, which overrides the defaults.
     */
    public Builder config(String line) {
      configLines.add(line);
      return this;
    }

    /** Makes the server a replica of another. */
    public Builder replicaOf(RedisServer primary) {
      primary.undoFirstUse();
      config("replicaof " + primary.host() + " " + primary.port());
      primary.password().ifPresent(secret -> config("masterauth " + secret));
      return this;
    }

    /**
     * Enables {@link RedisServer#stepClock}, which makes the server's wall clock jump. Requires
     * {@link RedisVersion#EMBEDDED_6_2} and libfaketime; see {@link
     * SteppableClock#assumeAvailable}.
     */
    public Builder steppableClock() {
      steppableClock = true;
      return this;
    }

    /**
     * Leaves the server empty, so that it pauses its first grants as a user's does. By default, a
     * standalone server starts as if a client had waited for that under the default prefix.
     */
    public Builder firstStart() {
      firstStart = true;
      return this;
    }

    /** Uses a port that the caller took from {@link Ports#free}. */
    Builder port(int port) {
      this.port = port;
      return this;
    }

    /** Configures a sentinel with the same executable and TLS settings as a server. */
    Builder sentinelFor(RedisServerOptions server) {
      sentinel = true;
      executable = server.executable;
      certificates = server.certificates;
      clientCertificates = server.clientCertificates;
      return this;
    }

    /** Starts the server and waits until it responds. */
    public RedisServer start() {
      return RedisServer.start(new RedisServerOptions(this));
    }

    private Path executable() {
      return Optional.ofNullable(executable)
          .or(version::executable)
          .orElseThrow(() -> new IllegalStateException("No redis-server on the PATH"));
    }
  }
}

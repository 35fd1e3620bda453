package dev.holdfast.jdbc;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.jdbc.connection.DriverSource;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;
import dev.holdfast.testing.server.TestCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each driver connects as securely as the address says, by the server's own account. */
@Tag("slow")
class TlsAddressTest {

  /**
   * The outcomes without TLS, with another issuer, with another name, and with the right server.
   */
  private static final Map<String, String> OUTCOMES =
      Map.of(
          "disable", "plain plain plain plain",
          "prefer", "plain tls tls tls",
          "require", "fails tls tls tls",
          "verify-ca", "fails fails tls tls",
          "verify-full", "fails fails fails tls");

  private static final SharedServers SERVERS = new SharedServers(TlsAddressTest::startWithTls);

  @TempDir static Path issuer;
  @TempDir static Path otherIssuer;
  private static TestCertificates certificates;

  @BeforeAll
  static void createCertificates() throws Exception {
    certificates = TestCertificates.create(issuer, "DNS:localhost");
    TestCertificates.create(otherIssuer);
    for (Path folder : List.of(issuer, otherIssuer)) {
      KeyStore store = KeyStore.getInstance("JKS");
      store.load(null, null);
      try (InputStream in = Files.newInputStream(folder.resolve("ca.crt"));
          OutputStream out = Files.newOutputStream(folder.resolve("ca.jks"))) {
        store.setCertificateEntry(
            "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        store.store(out, "changeit".toCharArray());
      }
    }
  }

  @AfterAll
  static void stopServers() {
    SERVERS.close();
  }

  /** {@code CA} stands for the driver's option that names the trusted issuer. */
  @ParameterizedTest
  @CsvSource({
    // options, then the mode with the driver of PostgreSQL, MariaDB and MySQL
    "ttl=10s,                                    prefer,      disable,     prefer",
    "sslmode=verify-full&CA,                     verify-full, verify-full, verify-full",
    "sslMode=verify-full&CA,                     verify-full, verify-full, verify-full",
    "sslmode=VERIFY_IDENTITY&CA,                 verify-full, verify-full, verify-full",
    "ssl-mode=VERIFY_CA&CA,                      verify-ca,   verify-ca,   verify-ca",
    "SSL_MODE=required,                          require,     require,     require",
    "sslMode=PREFERRED,                          prefer,      prefer,      prefer",
    "sslmode=disable&CA,                         disable,     disable,     disable",
    "ssl=require,                                require,     require,     require",
    "ssl=true&CA,                                verify-full, verify-ca,   verify-ca",
    "useSSL=true&CA,                             verify-ca,   verify-full, verify-ca",
    "useSSL=true&trustServerCertificate=true,    require,     require,     require",
    "useSSL=false&CA,                            prefer,      disable,     disable",
    "requireSSL=true,                            require,     require,     require",
    "ssl=true&sslmode=prefer,                    require,     require,     require",
    "CA,                                         verify-ca,   verify-ca,   verify-ca",
    "sslmode=require&CA,                         verify-ca,   require,     require",
    "sslmode=require&verifyServerCertificate=1&CA, verify-ca, verify-ca,   verify-ca",
    "sslMode=verify-full&useSSL=true&trustServerCertificate=true&CA,"
        + " verify-full, verify-full, verify-full"
  })
  void options_giveTheModeThatTheyName(String options, String postgres, String maria, String mysql)
      throws Exception {
    assertMode("postgresql", POSTGRESQL, options, postgres);
    assertMode("mariadb", MARIADB, options, maria);
    assertMode("mysql", MYSQL.isAvailable() ? MYSQL : MARIADB, options, mysql);
  }

  @ParameterizedTest
  @CsvSource({"postgresql, POSTGRESQL", "mariadb, MARIADB", "mysql, MARIADB"})
  void failures_nameTheRemedy(String scheme, DatabaseProgram program) throws IOException {
    int plain = StoreFixture.SHARED.get(program).port();
    int tls = SERVERS.get(program).port();
    String options = "sslmode=verify-full&CA";
    Map.of(
            address(scheme, "localhost:" + plain, options, issuer),
            "enable TLS on the server",
            address(scheme, "localhost:" + tls, options, otherIssuer),
            "name the issuer",
            address(scheme, "localhost:" + tls, "sslmode=verify-full", issuer),
            "name the issuer",
            address(scheme, "127.0.0.1:" + tls, options, issuer),
            "use a host name")
        .forEach(
            (address, remedy) ->
                assertThatThrownBy(() -> LockClient.connect(address)).hasMessageContaining(remedy));
  }

  @Test
  void listenUrl_inheritsTheTlsOptions_unlessItHasItsOwn() throws Exception {
    DatabaseServer server = SERVERS.get(POSTGRESQL);
    String base = "jdbc:postgresql://localhost:" + server.port() + "/postgres?user=holdfast";
    String listen = "&createTables=true&listenUrl=" + base;

    assertThat(encryption(server, "a", base + "&sslmode=disable" + listen))
        .containsExactly(false, false, false);
    assertThat(encryption(server, "b", base + "&sslmode=require" + listen + "%26sslMode=disable"))
        .containsExactly(false, true, true);
  }

  private static List<Boolean> encryption(DatabaseServer server, String name, String address)
      throws SQLException {
    try (LockClient client =
            LockClient.builder(StoreFixture.patient(address)).clientName(name).connect();
        Connection observer = DriverManager.getConnection(server.jdbcUrl())) {
      return new Sql(observer)
          .query(
              "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid)"
                  + " WHERE application_name = ? ORDER BY ssl",
              row -> row.getBoolean(1),
              "Holdfast " + client.name());
    }
  }

  private static void assertMode(
      String scheme, DatabaseProgram program, String options, String mode) throws IOException {
    // MySQL always offers TLS.
    int plain = StoreFixture.SHARED.get(program == MYSQL ? MARIADB : program).port();
    int tls = SERVERS.get(program).port();
    assertThat(
            String.join(
                " ",
                connect(scheme, "localhost:" + plain, options, issuer),
                connect(scheme, "localhost:" + tls, options, otherIssuer),
                connect(scheme, "127.0.0.1:" + tls, options, issuer),
                connect(scheme, "localhost:" + tls, options, issuer)))
        .as("%s on %s is %s", options, scheme, mode)
        .isEqualTo(OUTCOMES.get(mode));
  }

  private static String connect(String scheme, String host, String options, Path trusted) {
    boolean postgres = scheme.equals("postgresql");
    String address = address(scheme, host, options, trusted);
    DriverSource source = new DriverSource(new JdbcOptions(StoreAddress.parse(address)), "test");
    Connection connection;
    try {
      connection = source.open(null);
    } catch (SQLException refused) {
      return "fails";
    }
    String query =
        postgres
            ? "SELECT 1, cipher FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl"
            : "SHOW SESSION STATUS WHERE Variable_name = 'Ssl_cipher' AND Value <> ''";
    try (connection) {
      return new Sql(connection).query(query, row -> row.getString(2)).isEmpty() ? "plain" : "tls";
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static DatabaseServer startWithTls(DatabaseProgram program) {
    try {
      return DatabaseServer.startWithTls(program, certificates);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String address(String scheme, String host, String options, Path trusted) {
    boolean postgres = scheme.equals("postgresql");
    String authority =
        scheme.equals("mysql")
            ? "trustCertificateKeyStoreUrl=" + trusted.resolve("ca.jks").toUri()
            : "ca=" + trusted.resolve("ca.crt");
    return "%s://%s@%s/%s?connectTimeout=30s&%s"
        .formatted(
            scheme,
            postgres ? "holdfast" : "root",
            host,
            postgres ? "postgres" : "",
            options.replaceFirst("\\bCA$", authority));
  }
}

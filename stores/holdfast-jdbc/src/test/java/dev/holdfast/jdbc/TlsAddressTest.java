package dev.holdfast.jdbc;

import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.Credentials;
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
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mariadb.jdbc.MariaDbDataSource;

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
          "verify-full", "fails fails fails tls",
          // verify-full with the JDK's issuers
          "untrusted", "fails fails fails fails",
          // the same, unless the server has no TLS
          "if-offered", "plain fails fails fails");

  private static final ClassLoader LOADER = TlsAddressTest.class.getClassLoader();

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

  @Test
  void withoutOptions_postgresqlAndMysqlPreferTls() throws Exception {
    assertMode("postgresql", POSTGRESQL, "ttl=10s", "prefer");
    assertMode("mysql", MYSQL.isAvailable() ? MYSQL : MARIADB, "ttl=10s", "prefer");
  }

  @Test
  void withoutOptions_mariadbsDriver4_keepsTlsWithAServerThatTheJvmTrusts() throws Exception {
    String address =
        address("mariadb", "localhost:" + SERVERS.get(MARIADB).port(), "ttl=10s", issuer);
    Properties before = (Properties) System.getProperties().clone();
    System.setProperty("javax.net.ssl.trustStore", issuer.resolve("ca.jks").toString());
    try {
      assertThat(connect(LOADER, address)).isEqualTo(isMariadbDriver4() ? "tls" : "plain");
    } finally {
      System.setProperties(before);
    }
  }

  /** From 4.0, MariaDB's driver uses {@code verify-full} by default. */
  @ParameterizedTest
  @CsvSource({
    // scheme and options, then the mode with the driver 3 and 4
    "mariadb,      ttl=10s,                                  disable,     if-offered",
    "mariadb,      ssl=false,                                disable,     disable",
    "mariadb,      TLS=off&CA,                               disable,     disable",
    "mariadb,      requireSSL=false,                         disable,     if-offered",
    "mariadb,      serverSslCert=,                           disable,     if-offered",
    "mariadb,      sslMode=allow,                            prefer,      prefer",
    "mariadb,      USESSL=TRUE&CA,                           verify-full, verify-full",
    "mariadb,      useSsl=1&disableSslHostnameVerification=1&CA, verify-ca, verify-ca",
    "mariadb,      trustServerCertificate=true&CA,           disable,     verify-full",
    "mariadb,      VERIFYSERVERCERTIFICATE=false&CA,         disable,     verify-full",
    "mariadb,      tlsVersions=TLSv1.3,                      disable,     untrusted",
    "mariadb,      fallbackToSystemTrustStore=true,          disable,     untrusted",
    "jdbc:mariadb, ttl=10s,                                  disable,     untrusted",
    "JDBC:MariaDB, CA,                                       verify-ca,   verify-ca",
    "jdbc:mariadb, ssl=true&CA,                              verify-ca,   verify-ca",
    "jdbc:mariadb, requireSSL=true,                          require,     require",
    "jdbc:mariadb, ssl=false,                                disable,     disable",
    "jdbc:mariadb, useSsl=false,                             disable,     disable",
    "jdbc:mariadb, sslMode=disable,                          disable,     disable",
    "jdbc:mariadb, ssl-mode=PREFERRED,                       prefer,      prefer",
    "jdbc:mariadb, sslmode=verify-ca&CA,                     verify-ca,   verify-ca",
    "jdbc:mariadb, useSSL=true&trustServerCertificate=true,  require,     require"
  })
  void mariadbAddress_withEachLineOfItsDriver_getsTheDocumentedMode(
      String scheme, String options, String before4, String from4) throws Exception {
    assertMode(scheme, MARIADB, options, isMariadbDriver4() ? from4 : before4);
  }

  @ParameterizedTest
  @CsvSource({
    // the missing driver, scheme and options, then the mode with the other driver
    "com.mysql,   mysql,        ttl=10s,        prefer",
    "com.mysql,   jdbc:mysql,   ttl=10s,        prefer",
    "com.mysql,   mysql,        ssl=false,      prefer",
    "com.mysql,   mysql,        useSSL=false,   disable",
    "com.mysql,   mysql,        useSSL=true&CA, verify-full",
    "org.mariadb, jdbc:mariadb, ttl=10s,        prefer"
  })
  void otherDriver_replacesAMissingOne(String missing, String scheme, String options, String mode)
      throws Exception {
    List<URL> classPath = new ArrayList<>();
    for (Class<?> type :
        List.of(
            LockClient.class,
            DriverSource.class,
            org.mariadb.jdbc.Driver.class,
            com.mysql.cj.jdbc.Driver.class)) {
      if (!type.getName().startsWith(missing)) {
        classPath.add(type.getProtectionDomain().getCodeSource().getLocation());
      }
    }
    try (URLClassLoader loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      assertMode(loader, scheme, MARIADB, options, mode);
    }
  }

  @Test
  void jdbcUrl_keepsTheDriversDefault_whenTheStarterOrTheCliAddsALogin() throws Exception {
    int port = StoreFixture.SHARED.get(MARIADB).port();
    StoreAddress address = StoreAddress.parse("jdbc:mariadb://127.0.0.1:" + port + "/");

    assertThat(connect(LOADER, address.withLogin("root", "").withSecrets()))
        .isEqualTo(isMariadbDriver4() ? "fails" : "plain");
  }

  @Test
  void defaultTlsOfTheDriver_onAServerWithoutTls_namesTheRemedy() throws SQLException {
    assumeTrue(isMariadbDriver4(), "Only for MariaDB's driver 4, which dev/test --ci also runs");
    String url = "jdbc:mariadb://127.0.0.1:" + StoreFixture.SHARED.get(MARIADB).port() + "/";

    for (var client :
        List.of(LockClient.builder(url), JdbcLocks.builder(new MariaDbDataSource(url)))) {
      assertThatThrownBy(client::connect)
          .hasMessageContainingAll("sslMode=disable", "enable TLS on the server");
    }
  }

  private static boolean isMariadbDriver4() {
    return new org.mariadb.jdbc.Driver().getMajorVersion() >= 4;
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
        .forEach((address, remedy) ->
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

  @Test
  void listener_isNotifiedThroughItsOwnSocket_withTls() throws Exception {
    try (StoreFixture database = new StoreFixture(POSTGRESQL)) {
      database.useServer(SERVERS.get(POSTGRESQL));
      String address = StoreFixture.patient(database.tables().uri()) + "&sslmode=require";
      LockClient caching =
          database.closeLater(
              LockClient.builder(address + "&ttl=1h&lockCache=1h").clientName("tls").connect());
      LockClient other = database.connect(address);
      NotificationTest.awaitListenerSocket(caching);

      // Only a notification ends the caching of a lock in time.
      for (int i = 0; i < 20; i++) {
        caching.lock("job" + i).acquire().close();
        other.lock("job" + i).acquire(Duration.ofSeconds(60)).close();
      }

      NotificationTest.awaitListenerSocket(caching);
    }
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
      String scheme, DatabaseProgram program, String options, String mode) throws Exception {
    assertMode(LOADER, scheme, program, options, mode);
  }

  private static void assertMode(
      ClassLoader loader, String scheme, DatabaseProgram program, String options, String mode)
      throws Exception {
    // MySQL always offers TLS.
    int plain = StoreFixture.SHARED.get(program == MYSQL ? MARIADB : program).port();
    int tls = SERVERS.get(program).port();
    assertThat(
            String.join(
                " ",
                connect(loader, address(scheme, "localhost:" + plain, options, issuer)),
                connect(loader, address(scheme, "localhost:" + tls, options, otherIssuer)),
                connect(loader, address(scheme, "127.0.0.1:" + tls, options, issuer)),
                connect(loader, address(scheme, "localhost:" + tls, options, issuer))))
        .as("%s on %s is %s", options, scheme, mode)
        .isEqualTo(OUTCOMES.get(mode));
  }

  /** Uses the loader's copy of the store, which sees only that loader's drivers. */
  private static String connect(ClassLoader loader, String address) throws Exception {
    boolean postgres = address.startsWith("postgresql");
    Class<?> addresses = loader.loadClass(StoreAddress.class.getName());
    Class<?> options = loader.loadClass(JdbcOptions.class.getName());
    Class<?> sources = loader.loadClass(DriverSource.class.getName());
    Object parsed = addresses.getMethod("parse", String.class).invoke(null, address);
    Object source =
        sources
            .getConstructor(options, String.class)
            .newInstance(options.getConstructor(addresses).newInstance(parsed), "test");
    Method open = sources.getMethod("open", loader.loadClass(Credentials.class.getName()));
    Connection connection;
    try {
      connection = (Connection) open.invoke(source, new Object[] {null});
    } catch (InvocationTargetException refused) {
      assertThat(refused).hasCauseInstanceOf(SQLException.class);
      return "fails";
    }
    String query =
        postgres
            ? "SELECT 1, cipher FROM pg_stat_ssl WHERE pid = pg_backend_pid() AND ssl"
            : "SHOW SESSION STATUS WHERE Variable_name = 'Ssl_cipher' AND Value <> ''";
    try (connection) {
      return new Sql(connection).query(query, row -> row.getString(2)).isEmpty() ? "plain" : "tls";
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

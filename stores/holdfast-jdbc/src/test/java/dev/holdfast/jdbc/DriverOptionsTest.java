package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.holdfast.LockClient;
import dev.holdfast.jdbc.connection.DriverSource;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An option takes effect, is safe to ignore, or is refused before the client connects. */
class DriverOptionsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "postgresql | sslmod=s3cret | Unknown option 'sslmod'",
        "postgresql | slmode=require | Unknown option 'slmode'",
        "mysql      | useTSL=true | Unknown option 'useTSL'",
        "mysql      | verifyServer=true | Unknown option 'verifyServer'",
        "postgresql | pwd=s3cret | Unknown option 'pwd'",
        "mariadb    | encrypt=true | Unknown option 'encrypt'",
        "mysql      | username=app | Unknown option 'username'",
        "mysql      | sslrootcert=ca.pem | Unknown option 'sslrootcert'",
        "mariadb    | channel_binding=require | Unknown option 'channel_binding'",
        "mariadb    | socksProxyHost=localhost | Unknown option 'socksProxyHost'",
        "postgresql | socketFactory=a.Plugin&sslmod=require | Unknown option 'sslmod'",
        "postgresql | password=a&s3cretssl=b | Unknown option number 1 after the password",
        "postgresql | listenUrl=postgresql://localhost/a?sslmod=require | option 'sslmod'",
        "postgresql | sslmode=s3cret | sslmode must be disable,",
        "mysql      | sslMode= | sslmode must be disable,",
        "mariadb    | useSSL=s3cret | usessl must be true or false",
        "mysql      | sslMode=REQUIRED&sslmode=DISABLED | repeats the option 'sslmode'",
        "mariadb    | ca=a.pem&serverSslCert=b.pem | repeats the option 'serverSslCert'",
        "mysql      | characterEncoding=utf8?useSSL=true | 'characterEncoding' contains a TLS",
        "postgresql | sslmode=verify-ca&sslfactory=org.postgresql.ssl.NonValidatingFactory"
            + " | accepts any certificate"
      })
  void optionThatCannotTakeEffect_isRefused(String scheme, String options, String message) {
    int port = StoreFixture.SHARED.get(DatabaseProgram.POSTGRESQL).port();
    String address = "%s://app:s3cret@127.0.0.1:%d/shop?%s".formatted(scheme, port, options);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> LockClient.builder(address).lazyConnect(true).connect())
        .withMessageContaining(message)
        .withMessageNotContaining("s3cret");
  }

  @ParameterizedTest
  @CsvSource({
    "mysql, useUnicode=true&characterEncoding=utf8&serverTimezone=UTC, 0",
    "mysql, enabledTLSProtocols=TLSv1.3&nullCatalogMeansCurrent=true, 1",
    "mariadb, autoReconnect=true&zeroDateTimeBehavior=convertToNull&useLegacyDatetimeCode=false, 3",
    "mariadb, USECOMPRESSION=true&trustCertificateKeyStoreUrl=file:a.jks&tlsVersions=TLSv1.3, 0",
    "postgresql, sslmode=require&channel_binding=require&gssencmode=disable, 0",
    "postgresql, application_name=shop&connect_timeout=10&pgbouncer=true, 3",
    "postgresql, schema=public&statement_timeout=5&search_path=a&pool_max_conns=4, 4",
    "mysql, reconnect=true&permitMysqlScheme=true&collation=utf8mb4_bin&loc=Local, 4",
    "postgresql, allowPublicKeyRetrieval=true&TTL=5s&useReadReplica=false, 3",
    "mariadb, useCursorFetch=true&passwordCharacterEncoding=utf8&allowUrlInLocalInfile=false, 3",
    "mysql, usePipelineAuth=false&disableSslContextCache=true&sslResponseTimeout=5, 3",
    "postgresql, password=a&s3cret=s3cret, 1",
    "postgresql, socketFactory=a.Plugin&cloudSqlInstance=a:b:c, 1"
  })
  void optionsOfOtherClientsAndPlugins_areAccepted(String scheme, String options, int warnings) {
    try (LogCapture log = LogCapture.ofAllLevels()) {
      var _ = source(scheme + "://localhost/shop?" + options);

      assertThat(log.printed()).filteredOn(it -> it.contains("may ignore")).hasSize(warnings);
      assertThat(log.printed()).noneMatch(it -> it.contains("s3cret"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "mariadb, useSSL=true&sslMode=trust, 1",
    "mariadb, useSSL=true&sslMode=verify-ca, 1",
    "mariadb, useSSL=true&verifyServerCertificate=false, 1",
    "mariadb, useSSL=true, 0",
    "mariadb, sslMode=trust, 0",
    "mariadb, useSSL=true&sslMode=verify-full&verifyServerCertificate=false, 0",
    "mariadb, useSSL=true&trustServerCertificate=true, 0",
    "mariadb, useSSL=true&disableSslHostnameVerification=true, 0",
    "mysql, useSSL=true&verifyServerCertificate=false, 0"
  })
  void weakerModeThanTheDriverWouldChoose_warns(String scheme, String options, int warnings) {
    try (LogCapture log = LogCapture.ofAllLevels()) {
      var _ = source(scheme + "://app:s3cret@localhost/shop?" + options);

      assertThat(log.printed())
          .noneMatch(it -> it.contains("s3cret"))
          .filteredOn(it -> it.contains("is not verified"))
          .hasSize(warnings);
    }
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, schema=public&pool_max_conns=4", "MARIADB, reconnect=true&loc=Local"})
  void harmlessUnknownOptions_connect(DatabaseProgram program, String options) throws SQLException {
    String url = StoreFixture.SHARED.get(program).jdbcUrl();
    try (Connection connection = source(url + "&" + options).open(null)) {
      assertThat(connection.isValid(10)).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, postgresql, PostgreSQL JDBC Driver",
    "MARIADB, mariadb, MariaDB Connector/J",
    "MARIADB, mysql, MySQL Connector/J"
  })
  void addressWithOptionsOfEveryDriver_connects(
      DatabaseProgram program, String scheme, String driver) throws SQLException {
    String url = StoreFixture.SHARED.get(program).jdbcUrl().replaceFirst(":\\w+", ":" + scheme);
    String options =
        "&ttl=10s&sslmode=prefer&allowPublicKeyRetrieval=true&useCursorFetch=true"
            + "&usePipelineAuth=false&gssResponseTimeout=5000&serverTimezone=UTC";
    try (Connection connection = source(url + options).open(null)) {
      assertThat(connection.getMetaData().getDriverName()).isEqualTo(driver);
    }
  }

  @Test
  void misspelledSchema_staysIgnored_soThatUpgradedClientsUseTheSameTables() throws SQLException {
    String url = StoreFixture.SHARED.get(DatabaseProgram.POSTGRESQL).jdbcUrl();
    try (Connection connection = source(url + "&currentschema=other").open(null)) {
      assertThat(new Sql(connection).queryString("SELECT current_schema()")).isEqualTo("public");
    }
  }

  private static DriverSource source(String address) {
    return new DriverSource(new JdbcOptions(StoreAddress.parse(address)), "test");
  }
}

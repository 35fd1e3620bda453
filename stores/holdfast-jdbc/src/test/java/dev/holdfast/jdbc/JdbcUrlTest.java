package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.mysql.cj.conf.ConnectionUrl;
import com.mysql.cj.conf.HostInfo;
import dev.holdfast.spi.StoreAddress;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mariadb.jdbc.Configuration;
import org.postgresql.Driver;

/** Compares the database and the login of a JDBC URL with what its driver reads. */
class JdbcUrlTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "shop?user=app&password=plain",
        "shop?user=app&password=one+two",
        "shop?user=a%40b&password=Tq%4bW9",
        "shop?password= a=b?c@d &user=app",
        "a+b%41?user=app&password=x",
        "shop?user=first&password=x&user=last",
        "shop?tcpKeepAlive&user=app&password=x",
        "shop?user=app&password=x&database=",
        "shop?user=app&password=x&dbname=one&database=two"
      })
  void url_meansWhatItMeansToItsDriver(String rest) throws SQLException {
    String url = "jdbc:postgresql://db/" + rest;
    Properties postgresql = Driver.parseURL(url, new Properties());
    assertThat(read(url))
        .containsExactly(
            postgresql.getProperty("PGDBNAME"),
            postgresql.getProperty("user"),
            postgresql.getProperty("password"));

    for (String each :
        List.of("jdbc:mariadb://db/" + rest, "jdbc:mysql://db/" + rest + "&permitMysqlScheme")) {
      Configuration mariadb = Configuration.parse(each);
      assertThat(read(each))
          .containsExactly(mariadb.database(), mariadb.user(), mariadb.password());
    }

    url = "jdbc:mysql://db/" + rest;
    HostInfo mysql = ConnectionUrl.getConnectionUrlInstance(url, new Properties()).getMainHost();
    assertThat(read(url))
        .containsExactly(mysql.getDatabase(), mysql.getUser(), mysql.getPassword());
  }

  @Test
  void percentSign_needsNoEscapeForMariadb() {
    assertThat(read("jdbc:mariadb://db/shop?user=app&password=100%#"))
        .containsExactly("shop", "app", "100%#");
  }

  @Test
  void holdfastsOwnAddressesAndOptions_keepAPlus() {
    assertThat(read("postgresql://db/a+b?user=a%40b&password=c+d"))
        .containsExactly("a+b", "a@b", "c+d");
    assertThat(
            StoreAddress.parse("jdbc:postgresql://db/?listenUrl=postgresql://a:b+c%40db").options())
        .containsEntry("listenUrl", "postgresql://a:b+c@db");
  }

  /** Also formats the address, as Spring does before it connects. */
  private static List<String> read(String url) {
    StoreAddress address = StoreAddress.parse(StoreAddress.parse(url).withSecrets());
    Map<String, String> options = address.options();
    return Arrays.asList(address.path(), options.get("user"), options.get("password"));
  }
}

package dev.holdfast.spring.starter.fenced;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;
import org.h2.tools.Server;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Database servers, each started at its first use and stopped with the JVM. */
enum Database {
  H2,
  POSTGRESQL,
  MARIADB;

  // Guarded by the class.
  private static final Map<Database, String> URLS = new EnumMap<>(Database.class);

  /** The URL of a new, empty database or schema. */
  String create() {
    String name = "t" + UUID.randomUUID().toString().replace("-", "");
    String server = server(this);
    if (this == H2) {
      return server + name + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=120000";
    }
    jdbc(server).execute("CREATE SCHEMA " + name);
    return this == POSTGRESQL
        ? server + "&currentSchema=" + name
        : server.replace("/holdfast?", "/" + name + "?");
  }

  static JdbcTemplate jdbc(String url) {
    return new JdbcTemplate(new DriverManagerDataSource(url));
  }

  private static synchronized String server(Database database) {
    return URLS.computeIfAbsent(database, Database::start);
  }

  private String start() {
    if (this == H2) {
      try {
        Server server =
            Server.createTcpServer("-tcpPort", "0", "-ifNotExists", "-tcpDaemon").start();
        return "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/mem:";
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
    DatabaseServer server = DatabaseServer.start(DatabaseProgram.valueOf(name()));
    Runtime.getRuntime().addShutdownHook(new Thread(server::close));
    return server.jdbcUrl();
  }
}

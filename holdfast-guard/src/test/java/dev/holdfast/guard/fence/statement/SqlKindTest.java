package dev.holdfast.guard.fence.statement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.sql.H2Dialect;
import dev.holdfast.sql.MariadbDialect;
import dev.holdfast.sql.MysqlDialect;
import dev.holdfast.sql.PostgresqlDialect;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqliteDialect;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlKindTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          READ          | select a1_0.id,a1_0.last_update from account a1_0 where a1_0.id in (?,?)
          READ          | /* hint */ (SELECT COUNT(*) FROM account);
          READ          | WITH rich AS (SELECT * FROM account) SELECT max(balance) FROM rich
          READ          | EXPLAIN SELECT 1
          READ          | SELECT 1; SELECT 'a; commit', "b; commit"; -- c; commit
          FUNCTION_CALL | SELECT deposit(?)
          FUNCTION_CALL | SELECT "deposit" (?)
          FUNCTION_CALL | SELECT bank.sum(?)
          FUNCTION_CALL | SELECT deposit/**/(?)
          FUNCTION_CALL | SELECT 입금(?)
          FUNCTION_CALL | SELECT * FROM account WHERE note = 'please update'
          FUNCTION_CALL | SELECT set_config('a.b', deposit(?), false)
          FUNCTION_CALL | SELECT set_config('a.b', ?, false), deposit(?)
          LOCKING_READ  | SELECT * FROM account FOR NO KEY UPDATE
          LOCKING_READ  | SELECT * FROM (SELECT * FROM account FOR UPDATE) a WHERE rich(a)
          ROLLBACK      | rollback to savepoint a
          ROLLBACK      | ROLLBACK; SELECT 1
          ROLLBACK      | ROLLBACK; BEGIN; UPDATE account SET balance = 0
          WRITE         | WITH gone AS (DELETE FROM account RETURNING id) SELECT * FROM gone
          WRITE         | SELECT 1; UPDATE account SET balance = 0
          WRITE         | UPDATE a SET b = 'it''s; commit' /* ; commit */; DELETE FROM c;;
          WRITE         | UPDATE a SET b = 'it\\'s';
          WRITE         | SET x = 1; DELETE FROM account
          WRITE         | SELECT * INTO copy FROM account
          WRITE         | CREATE TEMPORARY TABLE t (id INT)
          SETTING       | SET ROLE app
          SETTING       | SET a.b = '1'; SET c.d = '2'
          LOCAL_SETTING | SET TRANSACTION READ ONLY
          SCHEMA_SWITCH | USE tenant
          DDL           | VACUUM account
          DDL           | CREATE TEMPORARY SEQUENCE s
          IMPLICIT_COMMIT | {? = call deposit(?)}
          IMPLICIT_COMMIT | TRUNCATE account
          BEGIN         | START TRANSACTION
          UNKNOWN       | CACHE INDEX account IN hot
          UNKNOWN       | PREPARE TRANSACTION 'a'
          NONE          | /* ping */ --
          READ          | /* a */ ( /* b */ (SELECT 1))
          IMPLICIT_COMMIT | /* a */ { /* b */ call deposit(?)}
          UNKNOWN       | DELETE FROM account; /* done */ RENAME TABLE a TO b
          UNKNOWN       | BEGIN NOT ATOMIC DELETE FROM account; END
          UNKNOWN       | CREATE PROCEDURE p() BEGIN COMMIT; DELETE FROM a; COMMIT; END
          COMMIT        | commit
          COMMIT        | UPDATE account SET balance = 0; commit; SELECT 1
          COMMIT        | COMMIT; CREATE INDEX CONCURRENTLY i ON account (id)
          COMMIT        | COMMIT AND CHAIN; DELETE FROM account
          UNCHECKABLE   | COMMIT; DELETE FROM account; COMMIT
          UNCHECKABLE   | ROLLBACK; BEGIN; DELETE FROM account; COMMIT
          UNCHECKABLE   | ROLLBACK TO a; COMMIT
          COMMIT        | SAVEPOINT a; ROLLBACK TO SAVEPOINT a; DELETE FROM account; COMMIT
          READ          | SELECT a LIKE b ESCAPE '\\', ';'
          UNCHECKABLE   | SELECT a LIKE b ESCAPE '\\'; COMMIT; DELETE FROM account; COMMIT
          UNKNOWN       | SELECT 'a; COMMIT
          """)
  void sql_hasItsKindOnEveryServer(SqlKind kind, String sql) {
    for (SqlDialect dialect : List.of(PostgresqlDialect.INSTANCE, MariadbDialect.INSTANCE)) {
      assertThat(kindOf(sql, dialect)).as("%s", dialect).isEqualTo(kind);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          POSTGRESQL | SETTING       | RESET app.tenant
          POSTGRESQL | SETTING       | select pg_catalog.set_config('a.b', ?::text, FALSE ) as a;
          POSTGRESQL | LOCAL_SETTING | SELECT set_config('a.b', 'it''s', false), set_config(?, ?, true)
          POSTGRESQL | LOCAL_SETTING | SET LOCAL app.note = 'update (autocommit)'
          POSTGRESQL | LOCAL_SCHEMA_SWITCH | set local search_path to tenant
          POSTGRESQL | LOCAL_SCHEMA_SWITCH | SELECT set_config('search_path', ?, true)
          POSTGRESQL | SCHEMA_SWITCH | SET search_path = a; SET b.c = 1
          POSTGRESQL | FUNCTION_CALL | SET LOCAL b.c = 1; SELECT 1
          POSTGRESQL | COMMIT        | SELECT 'a\\'; COMMIT; -- '
          POSTGRESQL | COMMIT        | SELECT 1 /* /* */ ' */; COMMIT; NOTIFY a
          POSTGRESQL | READ          | SELECT E'a\\'; COMMIT'
          POSTGRESQL | UNCHECKABLE   | CREATE FUNCTION f() AS $$ BEGIN END $$; COMMIT; DELETE FROM a
          MARIADB    | UNKNOWN       | SELECT 'a\\'; COMMIT; -- '
          MARIADB    | UNKNOWN       | IF a THEN DO 1; END IF; IF b THEN DO 1; DO 2; END IF
          MARIADB    | WRITE         | SET @old = @@autocommit; DELETE FROM account
          H2         | BEGIN         | SET AUTOCOMMIT ON
          POSTGRESQL | SCHEMA_SWITCH | RESET search_path
          POSTGRESQL | SCHEMA_SWITCH | DISCARD ALL
          POSTGRESQL | WRITE         | DO $a$ BEGIN DELETE FROM b; END $a$; DELETE FROM c
          POSTGRESQL | COMMIT        | SELECT a$b$ FROM c; COMMIT; SELECT d$b$ FROM c
          POSTGRESQL | COMMIT        | SELECT 1 # 2; COMMIT
          POSTGRESQL | UNCHECKABLE   | ROLLBACK; UPDATE account SET balance = 0
          POSTGRESQL | UNCHECKABLE   | COMMIT; SELECT deposit(1)
          MARIADB    | ROLLBACK      | ROLLBACK; UPDATE account SET balance = 0
          MARIADB    | COMMIT        | SELECT 1--1; COMMIT
          MARIADB    | COMMIT        | DELETE FROM account; # it's done\\nCOMMIT
          MARIADB    | COMMIT        | SELECT 1 AS $$; COMMIT; SELECT 2 AS $$
          MARIADB    | COMMIT        | SET autocommit = 0; DELETE FROM account; COMMIT; SET autocommit = 1
          MARIADB    | BEGIN         | SET autocommit = 1
          MARIADB    | COMMIT        | DELETE FROM account; SET autocommit = 1
          MARIADB    | UNCHECKABLE   | SET autocommit = 1; DELETE FROM account
          MARIADB    | UNCHECKABLE   | ROLLBACK; DROP TABLE account
          MARIADB    | SETTING       | SET @tenant := NULL, SESSION sql_mode = ''
          MARIADB    | READ          | SET @balance = (SELECT balance FROM account)
          MARIADB    | WRITE         | SET STATEMENT max_statement_time=1 FOR UPDATE account SET balance = 0
          MARIADB    | UNKNOWN       | SET STATEMENT max_statement_time=1 FOR DROP TABLE t
          MARIADB    | UNKNOWN       | SET PASSWORD = 'x'
          MARIADB    | UNKNOWN       | RESET MASTER
          MARIADB    | UNCHECKABLE   | START TRANSACTION; UPDATE account SET balance = 0; COMMIT
          POSTGRESQL | COMMIT        | BEGIN; UPDATE account SET balance = 0; COMMIT
          MARIADB    | UNKNOWN       | DELETE FROM account; /*!40000 ALTER TABLE a DISABLE KEYS */
          MARIADB    | UNKNOWN       | /*! DELETE FROM account WHERE id IN */ (SELECT 1)
          MARIADB    | UNKNOWN       | /* /* */ /*M!100000 COMMIT */
          MYSQL      | UNKNOWN       | # a\\n/*!COMMIT*/
          H2         | DDL           | CREATE TEMPORARY TABLE t (id INT)
          H2         | COMMIT        | DELETE FROM account; SET MODE MySQL
          H2         | COMMIT        | DELETE FROM account; // it's done\\nCOMMIT
          SQLITE     | COMMIT        | SELECT [it's] FROM account; COMMIT
          """)
  void sql_hasItsKindInADialect(String product, SqlKind kind, String sql) {
    assertThat(kindOf(sql.replace("\\n", "\n"), dialect(product))).isEqualTo(kind);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          POSTGRESQL MARIADB MYSQL H2 SQLITE | /**//*+ hint *//*/ it's; COMMIT */
          POSTGRESQL MARIADB MYSQL H2 SQLITE | -- /* autocommit=1 not atomic\\r\\n--\\n
          POSTGRESQL MARIADB MYSQL H2 SQLITE | /*m! COMMIT */
          MARIADB MYSQL SQLITE               | /* POST /api/** */
          MARIADB MYSQL SQLITE               | -- a\\rCOMMIT\\n
          MARIADB MYSQL                      | #it's /*\\n
          POSTGRESQL H2                      | /* /* */ SELECT */
          POSTGRESQL H2                      | --a\\r
          POSTGRESQL H2 SQLITE               | /*! COMMIT */ /*M! COMMIT */
          H2                                 | // it's\\n
          """)
  void leadingComment_doesNotChangeTheKind(String products, String escaped) {
    String comment = escaped.replace("\\n", "\n").replace("\\r", "\r");
    for (String product : products.split(" ", -1)) {
      for (String form :
          List.of("~DELETE FROM a", "~(~SELECT 1)", "~SET a = 1", "~COMMIT", "~BEGIN", "~")) {
        for (String sql : List.of(form, form + ";", "SELECT 1;" + form)) {
          assertThat(kindOf(sql.replace("~", comment), dialect(product)))
              .as("%s on %s", sql, product)
              .isEqualTo(kindOf(sql.replace("~", ""), dialect(product)));
        }
      }
    }
  }

  @Test
  void everyKeywordOfAWrite_countsAsOne() {
    for (String word :
        List.of(
            "INSERT",
            "UPDATE",
            "DELETE",
            "MERGE",
            "REPLACE",
            "COPY",
            "LOAD",
            "EXECUTE",
            "WITH a AS (SELECT 1) UPDATE",
            "EXPLAIN ANALYZE INSERT",
            "EXPLAIN ANALYZE MERGE")) {
      assertThat(kindOf(word + " a", PostgresqlDialect.INSTANCE).writes()).as(word).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, COMMIT END UNHEARD_OF",
    "SQLITE, COMMIT END",
    "MARIADB, BEGIN START CALL EXECUTE TRUNCATE LOCK UNLOCK CREATE ALTER DROP RENAME GRANT ANALYZE",
    "H2, SET CALL TRUNCATE ALTER"
  })
  void everyKeywordThatCanCommit_countsAsACommit(String product, String words) {
    for (String word : words.split(" ", -1)) {
      assertThat(kindOf(word, dialect(product)).mayCommit(dialect(product))).as(word).isTrue();
    }
  }

  @Test
  void longSql_isClassified() {
    String sql =
        "-- note\n".repeat(100_000)
            + "SELECT '"
            + "\\\\; ".repeat(100_000)
            + "' /* "
            + "* / ".repeat(100_000)
            + "*/ WHERE 1 IN ("
            + "?, ".repeat(100_000)
            + "?);"
            + "SELECT 1;".repeat(100_000);
    assertThat(kindOf(sql, PostgresqlDialect.INSTANCE)).isEqualTo(SqlKind.READ);
  }

  private static SqlDialect dialect(String product) {
    return switch (product) {
      case "POSTGRESQL" -> PostgresqlDialect.INSTANCE;
      case "MARIADB" -> MariadbDialect.INSTANCE;
      case "MYSQL" -> MysqlDialect.INSTANCE;
      case "H2" -> H2Dialect.INSTANCE;
      case "SQLITE" -> SqliteDialect.INSTANCE;
      default -> throw new IllegalArgumentException(product);
    };
  }

  private static SqlKind kindOf(String sql, SqlDialect dialect) {
    return new SqlScript(dialect).add(sql).kind();
  }
}

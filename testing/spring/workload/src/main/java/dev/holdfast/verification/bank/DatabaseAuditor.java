package dev.holdfast.verification.bank;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Creates the tables of the bank chaos test and audits them, through a direct connection that no
 * injected fault affects.
 */
final class DatabaseAuditor implements AutoCloseable {

  private static final long OPENING_BALANCE = 1_000_000;
  private static final int MAX_EXAMPLES = 10;
  private static final int QUERY_TIMEOUT_SECONDS = 60;

  /**
   * The delay before each query for open transactions. MariaDB refreshes its transaction list only
   * if the list has not been read for 100 ms.
   */
  private static final Duration TRANSACTION_QUERY_DELAY = Duration.ofMillis(150);

  private final Connection connection;
  private final JdbcTemplate jdbc;
  private final BankOptions options;

  DatabaseAuditor(BankOptions options, String jdbcUrl) throws SQLException {
    this.options = options;
    connection = DriverManager.getConnection(jdbcUrl);
    jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
    jdbc.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
  }

  void createTables() {
    jdbc.execute("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
    // No unique key: it would hide a transfer that is booked twice.
    jdbc.execute("CREATE TABLE transfer (id BIGINT, payer BIGINT, payee BIGINT, amount BIGINT)");
    for (int id = 0; id < Accounts.count(options.processes); id++) {
      jdbc.update("INSERT INTO account VALUES (?, ?)", id, OPENING_BALANCE);
    }
  }

  /**
   * Returns a violation for each transaction or row lock that remains although no request is
   * running.
   */
  List<String> findLeaks() {
    List<String> violations = new ArrayList<>();
    if (!Poll.eventually(() -> openTransactions().isEmpty())) {
      violations.add("LEFTOVER: open transactions " + openTransactions());
    }
    String fencingTable = options.sqlStore ? "holdfast_resource" : "holdfast_guard";
    for (String table : options.unfenced ? List.of("account") : List.of("account", fencingTable)) {
      try {
        jdbc.execute("SELECT 1 FROM " + table + " FOR UPDATE NOWAIT");
      } catch (DataAccessException e) {
        violations.add("LEFTOVER: cannot lock " + table + ": " + e.getMostSpecificCause());
      }
    }
    return violations;
  }

  private List<?> openTransactions() {
    Poll.sleep(TRANSACTION_QUERY_DELAY);
    return jdbc.queryForList(options.database.openTransactionsQuery, String.class);
  }

  /** Checks the total, and each balance against the transfer rows. */
  List<String> auditBalances() {
    List<String> violations = new ArrayList<>();
    long expected = OPENING_BALANCE * Accounts.count(options.processes);
    Long total = jdbc.queryForObject("SELECT sum(balance) FROM account", Long.class);
    if (total == null || total != expected) {
      violations.add("TOTAL: " + total + " instead of " + expected);
    }
    List<String> violating =
        jdbc.query(
            """
            SELECT id, excess FROM (
              SELECT a.id, a.balance - ?
                + (SELECT coalesce(sum(amount), 0) FROM transfer WHERE payer = a.id)
                - (SELECT coalesce(sum(amount), 0) FROM transfer WHERE payee = a.id) AS excess
              FROM account a) audited
            WHERE excess <> 0 ORDER BY id
            """,
            (row, number) -> "account " + row.getLong(1) + " is off by " + row.getLong(2),
            OPENING_BALANCE);
    report(violations, "LOST UPDATE: balances that differ from their transfers", violating);
    return violations;
  }

  /** Checks each response against the transfer rows. */
  List<String> auditOutcomes(Map<Long, Outcome> outcomes) {
    Map<Long, Long> rowCounts = rowCountsByTransferId();
    List<String> violations = new ArrayList<>();
    report(
        violations,
        "MISSING: acknowledged transfers without a row",
        describeViolatingTransfers(
            outcomes, rowCounts, (outcome, count) -> outcome.isAcknowledged() && count == 0));
    report(
        violations,
        "COMMITTED: rolled-back transfers with a row",
        describeViolatingTransfers(
            outcomes, rowCounts, (outcome, count) -> outcome.isRolledBack() && count > 0));
    report(
        violations,
        "DUPLICATE: transfers with several rows",
        describeViolatingTransfers(outcomes, rowCounts, (outcome, count) -> count > 1));
    return violations;
  }

  /** One line per kind of outcome: how often it occurred, and how many of those committed. */
  List<String> summarize(Map<Long, Outcome> outcomes) {
    Map<Long, Long> rowCounts = rowCountsByTransferId();
    Map<Outcome, List<Long>> ids = new TreeMap<>(Comparator.comparing(Outcome::label));
    outcomes.forEach(
        (id, outcome) -> ids.computeIfAbsent(outcome, key -> new ArrayList<>()).add(id));
    List<String> lines = new ArrayList<>(List.of("transfers  committed  outcome"));
    ids.forEach((outcome, transfers) ->
        lines.add(
            "%9s  %9s  %s%s"
                .formatted(
                    transfers.size(),
                    transfers.stream().filter(rowCounts::containsKey).count(),
                    outcome.isAcknowledged() || outcome.isRolledBack() ? "" : "unknown: ",
                    outcome)));
    return lines;
  }

  private Map<Long, Long> rowCountsByTransferId() {
    return jdbc.query("SELECT id FROM transfer", (row, number) -> row.getLong(1)).stream()
        .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
  }

  private static List<String> describeViolatingTransfers(
      Map<Long, Outcome> outcomes,
      Map<Long, Long> rowCounts,
      BiPredicate<Outcome, Long> violating) {
    return outcomes.entrySet().stream()
        .filter(
            entry -> violating.test(entry.getValue(), rowCounts.getOrDefault(entry.getKey(), 0L)))
        .sorted(Map.Entry.comparingByKey())
        .map(entry -> "id " + entry.getKey() + " (" + entry.getValue() + ")")
        .toList();
  }

  private static void report(List<String> violations, String title, List<String> cases) {
    if (!cases.isEmpty()) {
      List<String> examples = cases.subList(0, Math.min(cases.size(), MAX_EXAMPLES));
      violations.add(title + ": " + cases.size() + ", such as " + String.join(", ", examples));
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}

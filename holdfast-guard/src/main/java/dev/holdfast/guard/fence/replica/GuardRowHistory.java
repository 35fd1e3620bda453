package dev.holdfast.guard.fence.replica;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.table.GuardTable;
import dev.holdfast.guard.fence.table.GuardTable.Row;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one claim's guard row on the servers that its call has used. Where the token may
 * not be written before a read, the read is validated later: when the token is first stored, the
 * row must be no newer than the one that the read saw. Pruning restarts the counter, so the token
 * that was replaced is compared too. Claims of one lease may share a history. Confined to the
 * lease's thread.
 */
public final class GuardRowHistory {

  /** The reason for rejecting a claim whose history {@linkplain #isOutdated() is outdated}. */
  public static final String OUTDATED =
      "it has read data that an earlier holder's commit may have replaced,"
          + " for example from a lagging replica";

  private final Lease lease;
  private final boolean exclusive;
  private Function<String, RuntimeException> rejectAsRetryable;

  /** The row as last seen, under its lock, on a primary. */
  private @Nullable Row onPrimary;

  /** The last row seen on each writable server. */
  private final Map<Server, Row> latest = new HashMap<>();

  private final Set<Server> recordedOn = new HashSet<>();

  /** The servers where a token that has validated a read may yet be rolled back. */
  private final Set<Server> provisional = new HashSet<>();

  /** Whether the last attempt to store the token has found the row without it. */
  private boolean raised;

  /** The row at the first read from each server that lacked the token. */
  private final Map<Server, Row> reads = new HashMap<>();

  /** The servers that were read although they stayed behind another. */
  private final Set<Server> overdue = new HashSet<>();

  /** The guard table of the first read from each primary, which may have one in each schema. */
  private final Map<Server, Long> tables = new HashMap<>();

  private boolean outdated;

  /** PostgreSQL's id of a transaction that has locked the row, but outdates no read. */
  private long knownLocker;

  public GuardRowHistory(
      Lease lease, boolean exclusive, Function<String, RuntimeException> rejectAsRetryable) {
    this.lease = lease;
    this.exclusive = exclusive;
    this.rejectAsRetryable = rejectAsRetryable;
  }

  /** Called when another claim of the same lease takes this history over. */
  public void rejectWith(Function<String, RuntimeException> rejectAsRetryable) {
    this.rejectAsRetryable = rejectAsRetryable;
  }

  /** The token to store. Concurrent readers' tokens are unordered, so a reader stores none. */
  public long token() {
    return exclusive ? lease.fencingToken() : GuardTable.NO_TOKEN;
  }

  public boolean isRecorded() {
    return onPrimary != null;
  }

  /**
   * A reader stores no token, so the row must have reached the state that it had on the primary.
   */
  public boolean isShownBy(Row row) {
    return exclusive ? row.token() == token() : onPrimary != null && !row.isOlderThan(onPrimary);
  }

  public void see(Server server, Row row) {
    latest.put(server, row);
  }

  /** Notes a read that no token protects. Rejects the claim if an earlier one is out of date. */
  public void read(Server server, Row row) {
    Row first = reads.putIfAbsent(server, row);
    if (first != null && row.showsWriterSince(first, lease.fencingToken())) {
      throw outdated();
    }
  }

  /** Like {@link #read}, after the row's last locker has ended. */
  public void readOnPrimary(Server server, Row row, long locker) {
    if (!hasReads()) {
      acceptLocker(locker);
    }
    read(server, row);
    see(server, row);
    if (recordedOn.contains(server)) {
      provisional.add(server);
    }
  }

  /** Notes in which of the server's guard tables the row is read. */
  public void readIn(Server server, long table) {
    tables.putIfAbsent(server, table);
  }

  /** Whether it matters to earlier reads which guard table records the token. */
  public boolean dependsOnTable() {
    return tables.values().stream().anyMatch(it -> it != 0);
  }

  /** Whether the server's row was read in another guard table, so that they cannot be compared. */
  public boolean wasReadElsewhere(Server server, long table) {
    return tables.getOrDefault(server, table) != table;
  }

  /** Whether the only rows that were read are in other guard tables. */
  public boolean wasReadElsewhere(long table) {
    return !tables.isEmpty() && !tables.containsValue(table);
  }

  /** Leaves the reads to be validated when the token is stored in their own table. */
  public void recordedElsewhere(Server server, @Nullable Row committed) {
    onPrimary = committed == null ? onPrimary : committed;
    recordedOn.add(server);
    provisional.add(server);
    raised = false;
  }

  public boolean hasReads() {
    return !reads.isEmpty();
  }

  public boolean hasReadsOn(Server server) {
    return reads.containsKey(server);
  }

  /** Whether a read has failed its validation, which rejects only one of the claims at once. */
  public boolean isOutdated() {
    return outdated;
  }

  public void acceptLocker(long locker) {
    knownLocker = locker;
  }

  public void requireKnownLocker(long locker) {
    if (locker != 0 && (int) locker != (int) knownLocker) {
      throw outdated();
    }
  }

  /** Called after the wait for a server, which is not repeated. */
  public void giveUpIfBehind(Server server, Row row) {
    if (row.token() != lease.fencingToken() && isBehind(server, row)) {
      overdue.add(server);
    }
  }

  public void tokenRaised() {
    raised = true;
  }

  /** Whether a read that is yet to be validated has seen a row, which may have been pruned. */
  public boolean needsReplacedRow() {
    return reads.entrySet().stream()
        .filter(it -> !isRecordedOn(it.getKey()) || provisional.contains(it.getKey()))
        .anyMatch(it -> it.getValue().exists());
  }

  /**
   * Notes the row that storing the token has left, and validates the reads so far.
   *
   * @param replaced the row just before that, if it was {@linkplain #needsReplacedRow needed} and
   *     the token may have changed it; otherwise {@code row}
   */
  public void recorded(Server server, Row replaced, Row row) {
    onPrimary = row;
    see(server, row);
    validateIfNew(server, replaced, row);
    provisional.remove(server);
  }

  /**
   * Like {@link #recorded}, in an open transaction. A replica can only reach the row's last
   * version.
   */
  public void recordedUncommitted(Server server, Row replaced, Row row) {
    if (validateIfNew(server, replaced, row)) {
      boolean changed = exclusive || row.token() == GuardTable.NO_TOKEN;
      see(server, changed ? new Row(GuardTable.NO_TOKEN, row.checks() - 1) : row);
      if (readsToValidate(server).findAny().isPresent()) {
        provisional.add(server);
      }
    }
  }

  /** Returns whether the token is new on the server, as it is again after a rollback. */
  private boolean validateIfNew(Server server, Row replaced, Row row) {
    boolean isNew = recordedOn.add(server) || (raised && provisional.contains(server));
    raised = false;
    overdue.remove(server);
    if (isNew && readsToValidate(server).anyMatch(it -> isOutdated(it, server, replaced, row))) {
      throw outdated();
    }
    return isNew;
  }

  private boolean isOutdated(Map.Entry<Server, Row> read, Server server, Row replaced, Row row) {
    Row before = read.getValue();
    // A reader may be using its thread's write lock, whose own claim stores the token.
    long own = row.token() == lease.fencingToken() ? row.token() : token();
    // A missing row was not locked, so another writer may have stored it just before the token.
    if (row.checks() > before.checksOnceRaised(own)
        || row.checks() > replaced.checksOnceRaised(own)) {
      return true;
    }
    // Another server that is ahead is not a replica, but may be another tenant's primary.
    return before.exists()
        && replaced.showsWriterSince(before, own)
        && (read.getKey().equals(server) || before.isOlderThan(replaced));
  }

  /** The reads from the server, and from its possible replicas. */
  private Stream<Map.Entry<Server, Row>> readsToValidate(Server server) {
    return reads.entrySet().stream()
        .filter(it ->
            it.getKey().equals(server)
                || (it.getKey().mayCopy(server) && !isRecordedOn(it.getKey())));
  }

  /** Whether recording the token on one of these servers would validate a read. */
  public boolean awaitsFirstRecording(List<Server> servers) {
    return servers.stream().noneMatch(this::isSettledOn)
        && servers.stream().flatMap(this::readsToValidate).findAny().isPresent();
  }

  /** Whether it matters to earlier reads which server records the token next. */
  public boolean dependsOnServer() {
    return !provisional.isEmpty() || unrecorded().findAny().isPresent();
  }

  private RuntimeException outdated() {
    outdated = true;
    return rejectAsRetryable.apply(OUTDATED);
  }

  /** Whether the server has the token, and no read waits for it to be stored again. */
  public boolean isSettledOn(Server server) {
    return isRecordedOn(server) && !provisional.contains(server);
  }

  public boolean isRecordedOn(Server server) {
    return recordedOn.contains(server);
  }

  /** Whether the token is on its way to the server, if that is a replica. */
  public boolean isRecordedOnSourceOf(Server server) {
    return recordedOn.stream().anyMatch(server::mayCopy);
  }

  /** Whether another server was seen that this one could follow. */
  public boolean hasSourceOf(Server server) {
    return latest.keySet().stream().anyMatch(it -> !it.equals(server) && server.mayCopy(it));
  }

  /** The servers whose row was seen, but where the token was not stored. */
  public Stream<Server> unrecorded() {
    return latest.keySet().stream().filter(it -> !recordedOn.contains(it));
  }

  /** Whether a server that this one may copy has shown a newer row. */
  public boolean isBehind(Server server, Row row) {
    return !overdue.contains(server)
        && latest.entrySet().stream()
            .anyMatch(it -> server.mayCopy(it.getKey()) && row.isOlderThan(it.getValue()));
  }

  /** A read stays overdue until a write shows that its server is a primary of its own. */
  public boolean hasOverdueReads() {
    return !overdue.isEmpty();
  }
}

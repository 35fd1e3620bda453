package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.KnownPools;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.call.UnfencedHolders;
import dev.holdfast.guard.fence.lease.DatabaseLock;
import dev.holdfast.guard.fence.protocol.AccessIntent;
import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import dev.holdfast.guard.fence.protocol.ReplicaWait;
import dev.holdfast.guard.fence.protocol.SourceKind;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Records a call's tokens on the primaries that a replica may follow. A replica that shows a token
 * has the commits of all earlier holders. Confined to the call's thread, and used for one
 * transaction.
 */
final class Replication extends ReplicaWait {

  // When the pause reaches this value, the token may have gone to a primary that
  // does not feed this replica.
  private static final long RECORD_AGAIN_AT_MILLIS = 16;

  static final Duration ADDRESS_WAIT = Duration.ofSeconds(1);

  private final MethodCall call;
  private final DataSource replica;
  private final TrackedConnection reader;

  /** The lazy data source that has chosen the replica's connection, if any. */
  private final @Nullable DataSource router;

  private boolean recordedElsewhere;

  Replication(MethodCall call, TrackedConnection reader) {
    super(call);
    this.call = call;
    this.replica = reader.source;
    this.reader = reader;
    this.router = reader.router();
  }

  @Override
  public void recordOnPrimaries() throws SQLException {
    recordedElsewhere = true;
    if (router == null || !call.isRecorded()) {
      for (DataSource primary : candidates()) {
        recordUnlessConnected(call, primary, call.isRecorded());
      }
    }
    if (router != null && !call.isRecorded() && call.lockRowsSuffice()) {
      // Unlike the primary that the call has used so far, this replica has a guard table, so it
      // follows another one.
      recordOn(call, router);
    }
    if (!call.isRecorded()) {
      // A router that Spring does not know, such as dynamic-datasource, has led to the replica
      // again.
      consultPrimaries(true);
    }
  }

  @Override
  public void consultPrimaries(boolean anyDatabase) throws SQLException {
    DatabaseAddress own = DatabaseAddress.of(reader.target);
    Set<DatabaseAddress> visited = new HashSet<>(Set.of(own));
    for (FencedManager manager : call.setup.managers()) {
      DatabaseAddress address = defaultAddress(manager);
      if (address != null
          && (anyDatabase || Objects.equals(address.database(), own.database()))
          && visited.add(address)) {
        // A second connection from a pool that the call is using could deadlock it.
        manager.proveInOwnTransaction(call, reader);
        if (call.connections.stream()
            .noneMatch(it -> address.equals(it.transaction().opener.provenAddress(call)))) {
          open(call, manager.source, manager.defaultSource.borrow(call.maxWait));
        }
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private @Nullable DatabaseAddress defaultAddress(FencedManager manager) throws SQLException {
    try {
      return manager.defaultSource.address(ADDRESS_WAIT);
    } catch (SQLException unreachable) {
      // The outage of a secondary database must not stop the reads from this one.
      if (manager == call.setup.primary()
          || ((FencedDataSource) manager.source).unfenced() == replica) {
        throw unreachable;
      }
      return null;
    }
  }

  @Override
  protected void afterPause(long pauseMillis) throws SQLException {
    boolean suspect = recordedElsewhere && pauseMillis == RECORD_AGAIN_AT_MILLIS;
    if (suspect && call.exclusive && hasSeveralPrimaries(call)) {
      for (DataSource primary : router == null ? candidates() : List.of(router)) {
        recordOn(call, primary);
      }
    }
  }

  /** Called before a lazy data source chooses the database for a read-only transaction. */
  static void beforeRouting(MethodCall call, DataSource router) throws SQLException {
    recordUnlessConnected(call, router, call.isRecorded() || call.lockRowsSuffice());
  }

  private static void recordUnlessConnected(MethodCall call, DataSource source, boolean proven)
      throws SQLException {
    // A second connection to a primary could deadlock the pool. With several primaries, the open
    // one may not feed this replica. An exclusive holder notices that its token does not arrive,
    // but a reader stores none.
    boolean connected =
        (proven || call.isObserved()) && call.connections.stream().anyMatch(it -> it.isOnPrimary());
    if (!connected || (!call.exclusive && hasSeveralPrimaries(call))) {
      recordOn(call, source);
    }
  }

  static void recordOn(MethodCall call, DataSource source) throws SQLException {
    // Routers commonly choose a replica by the thread's read-only flag.
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try {
      open(call, source, source.getConnection());
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
  }

  /** Opens a fence unless the application has work open on the connection, and closes both. */
  private static void open(MethodCall call, DataSource source, Connection borrowed)
      throws SQLException {
    try (borrowed;
        SqlReset unusedAutoCommit = SqlReset.autoCommit(borrowed, false);
        TransactionFence fence = new TransactionFence(call.setup.fencer(), borrowed)) {
      if (!fence.findOpenWork(
          KnownPools.lendsExclusively(SpringConnections.INSTANCE, source, borrowed)
              ? SourceKind.POOL
              : SourceKind.UNKNOWN)) {
        // A replica that shows the token must also have the commits of unfenced holders.
        var lock = new DatabaseLock(borrowed, source, SqlDialect.of(borrowed));
        new UnfencedHolders(call, lock).await(call.callChain, /* readOnly= */ false);
        fence.open(call.callChain, AccessIntent.RECORD_ONLY, null);
      }
    }
  }

  private static boolean hasSeveralPrimaries(MethodCall call) {
    List<DataSource> sources = call.setup.sources();
    return sources.size() > 1 || sources.stream().anyMatch(DataSourceProxy::isRoutingDataSource);
  }

  /** The default target of each transaction manager's data source, except for the replica. */
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private List<DataSource> candidates() {
    return call.setup.managers().stream()
        .flatMap(manager -> Stream.ofNullable(manager.defaultSource.target()))
        .distinct()
        .filter(primary -> primary != replica)
        .toList();
  }
}

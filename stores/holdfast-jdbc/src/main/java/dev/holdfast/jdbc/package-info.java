/**
 * The SQL store, which keeps locks in PostgreSQL, MariaDB or MySQL.
 *
 * <p>Applications use {@link dev.holdfast.jdbc.JdbcLocks} and {@link dev.holdfast.jdbc.JdbcFence}.
 * The rest of this page is for maintainers, and names internal classes.
 *
 * <h2>Threads</h2>
 *
 * <p>JDBC calls block, so {@code SessionManager} gives each connection its own thread:
 *
 * <ul>
 *   <li>The <i>change thread</i>, {@code holdfast-jdbc-changes-*}, reads and writes the rows of
 *       locks.
 *   <li>The <i>renewal thread</i>, {@code holdfast-jdbc-renewals-*}, opens and renews sessions.
 *   <li>The <i>listener thread</i>, {@code holdfast-jdbc-listen-*}, receives notifications. It
 *       exists only for PostgreSQL.
 * </ul>
 *
 * <p>The <i>submitting thread</i> is usually the application's. If a call had to wait for the
 * session or in the engine's {@code CallQueue}, or is repeated, it can also be a thread of the
 * store or the timer thread.
 *
 * <h2>Acquiring a lock</h2>
 *
 * <p>A lock is one row, which contains its holders and its queue.
 *
 * <ol>
 *   <li>If the client has no session yet, {@code JdbcStore} calls {@code SessionManager.open}. The
 *       renewal thread inserts the session's row and creates a {@code JdbcSession}.
 *   <li>On the submitting thread, {@code JdbcSession.request} creates a {@code Change}. {@code
 *       Committer.submit} queues it for the {@code Worker} of the change thread.
 *   <li>On the change thread, {@code Committer.runCycle} takes the rows that are due from {@code
 *       RowSchedule}, and runs one {@code GroupCommit} for them. {@code GroupRead} reads the rows.
 *       The read is usually skipped if the cached row has no entries of other sessions.
 *   <li>On the same thread, {@code LockRules.request} edits a {@code MutableRow} in memory. It
 *       grants the lock or queues the request.
 *   <li>Still on that thread, {@code GroupWrite} writes the row through {@code PostgresWriter} or
 *       {@code InnoDbWriter}, and completes the call. The write succeeds only if the row's version
 *       is unchanged. Otherwise a later cycle repeats the call from step 3.
 *   <li>If the request is queued, the client that releases the lock writes the grant into the row.
 *       On PostgreSQL, {@code NotificationListener} then receives a notification on the listener
 *       thread, which calls {@code Committer.refresh}. Without notifications, {@code RowSchedule}
 *       makes the change thread poll the row.
 *   <li>The change thread reads the row. {@code LocalRequests} finds the grant in it, and reports
 *       the grant to the engine.
 * </ol>
 *
 * <h2>Reconnecting</h2>
 *
 * <p>A session is a row, so it does not end with a connection. The change thread and the renewal
 * thread each have a {@code ReconnectingConnection}, and each runs steps 1 to 3 for itself.
 *
 * <ol>
 *   <li>A statement fails or times out, and {@code ReconnectingConnection.call} drops the
 *       connection. If the driver has quickly reported a closed connection, the statements run once
 *       more on a new one.
 *   <li>Otherwise the call fails, and so do the calls that were queued behind it. {@code
 *       ConnectionReplacement} records that a connection is being replaced. The engine's {@code
 *       RetryPolicy} reads that state to decide how long it repeats the calls.
 *   <li>{@code Connector} opens and verifies a connection on a temporary thread, {@code
 *       holdfast-jdbc-connect-*}. The change thread starts this even if no call needs it. The pause
 *       between failed attempts grows to one second.
 *   <li>The new connection has a higher generation (connection number), so the change thread no
 *       longer trusts its cached rows. If a write was interrupted, its outcome is unknown. {@code
 *       Committer} reads and writes that row again, so that the old write cannot succeed later.
 *   <li>On the renewal thread, {@code Renewer} extends the session. If the session has ended, the
 *       engine reports its leases as lost. Otherwise {@code Renewer} checks the server's identity,
 *       and reports the held locks that are missing from their rows.
 *   <li>If the renewal thread has a new connection or server, {@code Renewer} also calls {@code
 *       Committer.refreshAll}. The change thread then waits for a test of its own connection, which
 *       runs on {@code holdfast-jdbc-test-*}. It replaces the connection if necessary, and rereads
 *       the rows that it uses.
 *   <li>If the server has changed, committed releases may be lost. {@code Reconciler} scans the
 *       table on the change thread, and repeats them.
 * </ol>
 *
 * <p>{@code NotificationListener} reconnects independently, on the listener thread. Waiters poll
 * until its test notification has arrived.
 */
@NullMarked
package dev.holdfast.jdbc;

import org.jspecify.annotations.NullMarked;

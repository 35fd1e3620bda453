/**
 * The Redis store and its provider.
 *
 * <h2>Acquiring a lock</h2>
 *
 * <ol>
 *   <li>{@code RedisStore} maps the name to a {@code RedisShard}, where the client has a {@code
 *       RedisSession}.
 *   <li>{@code LockOperations.acquire} calls {@code LockScripts.request}.
 *   <li>The {@code ShardConnection} passes the call through its {@code ScriptBatcher} to the
 *       primary's {@code NodeConnection}, which sends it on a {@code DriverSocket}.
 *   <li>The script grants the lock or queues the request. A later grant arrives through {@code
 *       ShardSubscriptions} and {@code PushMessages}.
 *   <li>With {@code minReplicas}, {@code ReplicaConfirmation} withholds the grant until {@code
 *       ReplicationWaiter} reports that enough replicas have it.
 * </ol>
 *
 * <h2>Recovering from a failover</h2>
 *
 * <ol>
 *   <li>The {@code ShardConnection} fails: on a disconnect, on {@code MOVED}, or because {@code
 *       SilenceDetector} or {@code SentinelFailoverListener} reports a problem. Its sessions
 *       detach: their calls fail until they have a new connection.
 *   <li>{@code ShardReconnector} starts a {@code ConnectAttempt}, which queries the {@code
 *       PrimaryLocator} and connects with a higher epoch (connection number).
 *   <li>{@code SessionReattachment} compares the server's identity with the previous one. On the
 *       same server, it only renews the session.
 *   <li>Otherwise {@code FailoverRecovery} moves the held and waiting requests to a new session. If
 *       the server has lost a lease, it first tries to reclaim it, which writes the lease again.
 *       That is possible only if {@code CrashDetector} allows it and nothing was granted since the
 *       crash. Only the leases that it cannot reclaim are reported as lost.
 *   <li>Opening the new session can begin a grace period, in which the server grants no lock, so
 *       that other holders can reclaim their leases too. {@code GracePeriod} waits for its end.
 * </ol>
 */
@NullMarked
package dev.holdfast.redis;

import org.jspecify.annotations.NullMarked;

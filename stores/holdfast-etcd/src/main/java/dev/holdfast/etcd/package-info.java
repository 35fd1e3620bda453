/**
 * The etcd lock store.
 *
 * <p>Only {@link dev.holdfast.etcd.EtcdEntry} is public API. The rest of this page is for
 * maintainers, and describes the default key layout. {@code OrderedSession}, {@code
 * AcquireOperation} and {@code GrantTracker} are in {@code dev.holdfast.store.ordered}, which the
 * ZooKeeper store also uses.
 *
 * <h2>Threads</h2>
 *
 * <ul>
 *   <li>The <i>network thread</i>, {@code holdfast-etcd-*}, handles the responses and watch events
 *       of all members.
 *   <li>The <i>resolver thread</i>, {@code holdfast-etcd-names-*}, resolves host names and reads
 *       certificates.
 *   <li>The engine's <i>timer thread</i>, {@code holdfast-timer-*}, starts renewals and delayed
 *       retries.
 * </ul>
 *
 * <p>The <i>submitting thread</i> is usually the application's. If a call had to wait for the
 * session or in the engine's {@code CallQueue}, or is repeated, it can also be a thread of the
 * store or the timer thread.
 *
 * <p>The steps name the usual thread. The watches and {@code GrantTracker} run their tasks in a
 * {@code Serial}, which has no thread of its own. A thread that is already running its tasks also
 * runs the new ones.
 *
 * <h2>Acquiring a lock</h2>
 *
 * <p>Each request is a key that is attached to the session's etcd lease. The keys of a lock form
 * its queue, in the order of their create revisions.
 *
 * <ol>
 *   <li>If the client has no session yet, {@code EtcdStore} calls {@code SessionOpener}, which
 *       obtains an etcd lease and writes the session's key. The network thread then creates the
 *       {@code EtcdSession}.
 *   <li>On the submitting thread, {@code OrderedSession.request} starts an {@code
 *       AcquireOperation}. {@code EtcdEntryStore.enqueue} builds one transaction, which writes the
 *       request's key and reads the queue.
 *   <li>On the same thread, {@code SessionEpoch.write} passes the transaction to {@code RpcClient}.
 *       {@code Members} chooses a {@code Member}, which starts the gRPC call.
 *   <li>On the network thread, {@code AcquireOperation} examines the queue in the response. If no
 *       earlier request blocks this one, {@code OrderedSession.grant} returns the grant.
 *   <li>Otherwise that thread adds the waiter to {@code GrantTracker}, which starts a {@code
 *       QueueWatch}. For one waiter behind an exclusive request, {@code PredecessorWatch} watches
 *       only that request's key. In other cases, {@code QueueMirror} keeps a copy of the whole
 *       queue.
 *   <li>A release deletes the holder's key, and {@code Watches} receives the event on the network
 *       thread. {@code PredecessorWatch} reads the queue again, or {@code QueueMirror} applies the
 *       event.
 *   <li>On the network thread, {@code GrantTracker} reports the grant to the engine. If its view of
 *       the queue may be outdated, it first confirms that the waiter's key still exists.
 * </ol>
 *
 * <h2>Reconnecting</h2>
 *
 * <p>An etcd lease belongs to the cluster, so the session can continue on any member.
 *
 * <ol>
 *   <li>A call fails or times out in {@code Member}, on the network thread. {@code RpcClient} marks
 *       the member as failed, and {@code Members} prefers the others for up to five seconds.
 *   <li>If the connection was closed, the next call to that member asks its {@code Connector} for a
 *       new one. If the connection is open but silent, the network thread at once starts to replace
 *       the connections of all silent members. Each old connection stays in use until the new one
 *       is ready, because it may only be slow.
 *   <li>{@code Routes} resolves the host name and rereads the certificates on the resolver thread.
 *       {@code Connector} then opens a new gRPC channel, which connects on the network thread.
 *   <li>Meanwhile, on the network thread, {@code RpcClient} repeats an idempotent call at the next
 *       member. If no time or member is left, the call fails. The engine's {@code RetryPolicy} then
 *       reads the state of {@code ConnectionReplacement} to decide how long it repeats the call.
 *   <li>A transaction that was to create a request's key may still be on its way. The thread that
 *       repeats or cancels the request therefore first makes {@code SessionEpoch} rewrite the
 *       session's key. The old transaction compares that key's revision, so it can no longer
 *       succeed. If it has already succeeded, the new attempt finds its key.
 *   <li>{@code Watches} notices a closed stream on the network thread, and a silent one on the
 *       timer thread. After a pause, the timer thread starts a new stream, on which every watch
 *       restarts.
 *   <li>Missed events are not replayed. Instead, {@code QueueWatch}, {@code PredecessorWatch} and
 *       {@code SessionWatcher} read their keys again, on the network thread. If the session's key
 *       is gone, the session ends, and the engine reports its leases as lost.
 * </ol>
 *
 * <p>{@code LeaseRenewer} continues during these steps. Its renewals go to the healthy members in
 * turn, so one silent member cannot make the session expire.
 */
@NullMarked
package dev.holdfast.etcd;

import org.jspecify.annotations.NullMarked;

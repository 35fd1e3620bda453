/**
 * The ZooKeeper store.
 *
 * <p>This page describes the default node layout. {@code OrderedSession}, {@code AcquireOperation}
 * and {@code GrantTracker} are in {@code dev.holdfast.store.ordered}, which the etcd store also
 * uses.
 *
 * <h2>Threads</h2>
 *
 * <ul>
 *   <li>The Apache client's <i>send thread</i> connects, and reads and writes the socket.
 *   <li>The Apache client's <i>event thread</i> delivers responses, watch events and changes of the
 *       connection's state.
 *   <li>A temporary <i>connect thread</i>, {@code holdfast-zookeeper-connect}, runs each task that
 *       blocks, such as creating or closing an Apache client.
 *   <li>The engine's <i>timer thread</i>, {@code holdfast-timer-*}, starts renewals and checks for
 *       timeouts.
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
 * <p>Each request is an ephemeral sequential node. The children of a lock's node form its queue.
 *
 * <ol>
 *   <li>If the client has no session yet, {@code ZooKeeperStore} calls {@code Sessions.open}. On a
 *       connect thread, {@code Connector} creates a {@code SessionHandle}, which owns one Apache
 *       client. The event thread creates the {@code ZooKeeperSession} once the session's nodes are
 *       written.
 *   <li>On the submitting thread, {@code OrderedSession.request} starts an {@code
 *       AcquireOperation}, which calls {@code ZooKeeperEntryStore.enqueue}.
 *   <li>On the same thread, {@code EnqueueOperation} asks {@code SessionCalls} to create the node.
 *       For a lock that the session has not used before, one transaction creates the node and
 *       returns the number of children. The send thread sends it.
 *   <li>The response arrives on the event thread. Unless the node is the only child, {@code
 *       QueueReader} lists the queue. If no earlier request blocks this one, {@code
 *       OrderedSession.grant} returns the grant.
 *   <li>Otherwise the event thread adds the waiter to {@code GrantTracker}, which starts a {@code
 *       QueueWatch}. That watches the nodes that block the session's oldest waiter.
 *   <li>A release deletes the holder's node, and {@code QueueWatches} receives the event on the
 *       event thread. {@code QueueWatch} reads the queue again, unless a {@code ReleaseSignal} from
 *       the holder already shows that the waiter is next.
 *   <li>On the event thread, {@code GrantTracker} reports the grant to the engine. If its view of
 *       the queue may be outdated, it first confirms that the waiter's node still exists.
 * </ol>
 *
 * <h2>Reconnecting</h2>
 *
 * <p>The Apache client reconnects by itself, and keeps its session. However, it waits for a silent
 * server for two thirds of the session timeout. Steps 1 and 2 shorten that wait. A connection that
 * the server has closed begins at step 3.
 *
 * <ol>
 *   <li>On the timer thread, {@code Deadlines} finds that a request is late. {@code
 *       ConnectionCheck} starts to open a test session, at another server if there is one. A
 *       renewal does this only if its leases need it: see {@code SessionHandle.renewalNeedsTest}.
 *   <li>If the request times out and the test session is answered before the old connection, {@code
 *       SessionHandle} closes the old socket on a connect thread. With several servers, {@code
 *       Heartbeat} also causes this when a renewal times out.
 *   <li>On the event thread, the pending calls fail. {@code SessionHandle} passes the event {@code
 *       Disconnected} to {@code ZooKeeperSession}, which tells the engine. {@code
 *       ConnectionReplacement} records the loss, and the engine's {@code RetryPolicy} reads that
 *       state to decide how long it repeats the calls.
 *   <li>The send thread connects to the server that {@code ServerRotation} chooses. The Apache
 *       client resumes the session there, and restores its watches.
 *   <li>On the event thread, {@code ZooKeeperSession.onReconnected} tells the engine, which sends
 *       its waiting requests again. If the session has expired, or the server grants a shorter
 *       timeout than before, the session ends instead. The engine then reports its leases as lost.
 *   <li>A node may have been created although the response was lost. For a repeated request, {@code
 *       ZooKeeperEntryStore} therefore starts with a {@code sync} on the submitting thread, and
 *       searches the session's nodes. On the event thread, {@code EnqueueOperation} continues with
 *       the node that was found, or creates one.
 * </ol>
 */
@NullMarked
package dev.holdfast.zookeeper;

import org.jspecify.annotations.NullMarked;

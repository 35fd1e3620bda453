package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.WatchMessage;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.StoreContext;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes all watches of a client over one stream to one member. A watch starts at the current
 * revision and replays no history, so after each start its watcher must read the keys to catch up
 * on missed changes. When the stream closes or stops responding, a new one is opened at another
 * member and every watch restarts.
 *
 * <p>The callbacks of all watches run one at a time, on the network thread or the timer thread.
 */
public final class Watches {

  private static final Logger LOGGER = System.getLogger(Watches.class.getName());

  /**
   * After this much idle time, the client sends a progress request as a heartbeat. The response
   * must arrive within the same time.
   */
  private static final long IDLE_CHECK_NANOS = Duration.ofSeconds(2).toNanos();

  private static final long BACKOFF_NANOS_MIN = Duration.ofMillis(20).toNanos();
  private static final int BACKOFF_DOUBLINGS_MAX = 5;

  /**
   * Lets the backoff after refused watches grow to about ten seconds, because each retry logs in,
   * which costs the server a password check.
   */
  private static final int REFUSAL_DOUBLINGS_MAX = 9;

  private static final int REFUSALS_UNTIL_WARNING = 3;

  /** Makes a member without a leader close the stream, instead of staying silent. */
  private static final Metadata.Key<String> REQUIRE_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final StoreContext context;
  private final Members members;
  private final Login login;
  private final long loginTimeoutNanos;
  private final Serial serial = new Serial();

  // Confined to the serial executor.
  private final Map<Long, Watch> watches = new LinkedHashMap<>();
  private long lastId = ProxyCheck.FIRST_WATCH_ID;
  private @Nullable WatchStream stream;
  private int consecutiveFailures;
  private int consecutiveRefusals;
  private boolean closed;

  Watches(StoreContext context, Members members, Login login, long loginTimeoutNanos) {
    this.context = context;
    this.members = members;
    this.login = login;
    this.loginTimeoutNanos = loginTimeoutNanos;
  }

  /** Receives the notifications of one watch. */
  public interface Watcher {

    /** The watch has started: all changes after this revision will be reported. */
    void onStarted(long revision);

    /** Keys in the watched range have changed. */
    void onEvents(long revision, List<Event> events);

    /** Changes may be missed from now until the watch restarts. */
    void onInterrupted();
  }

  /** The handle of a registered watch. */
  public final class Watch {

    private final KeyRange range;
    private final Watcher watcher;
    // The watch's id on the current stream. Confined to the serial executor.
    private long id;

    private Watch(KeyRange range, Watcher watcher) {
      this.range = range;
      this.watcher = watcher;
    }

    /** Cancels the watch. A callback that is already in progress still completes. */
    public void cancel() {
      serial.run(() -> remove(this));
    }
  }

  /** Starts watching a range. */
  public Watch watch(KeyRange range, Watcher watcher) {
    Watch watch = new Watch(range, watcher);
    serial.run(() -> add(watch));
    return watch;
  }

  private void add(Watch watch) {
    if (closed) {
      return;
    }
    assignId(watch);
    if (stream == null) {
      if (watches.size() == 1) {
        consecutiveFailures = 0;
        connect();
      }
    } else {
      stream.sendCreateRequest(watch);
    }
  }

  /** Ids are never reused, so that a late message cannot be attributed to another watch. */
  private void assignId(Watch watch) {
    lastId++;
    watch.id = lastId;
    watches.put(watch.id, watch);
  }

  private void remove(Watch watch) {
    if (watches.remove(watch.id) == null || stream == null) {
      return;
    }
    if (watches.isEmpty()) {
      stream.cancel();
      stream = null;
    } else {
      stream.send(WatchMessage.cancel(watch.id));
    }
  }

  private record Target(Member member, ManagedChannel channel, String token) {}

  private void connect() {
    Member member = members.choose();
    var _ =
        login
            .token(member, loginTimeoutNanos)
            .thenCompose(token ->
                member
                    .connector()
                    .connect()
                    .thenApply(channel -> new Target(member, channel, token)))
            .whenComplete((target, failure) ->
                serial.run(() -> {
                  if (closed || stream != null || watches.isEmpty()) {
                    return;
                  }
                  if (failure == null) {
                    startStream(new WatchStream(target));
                  } else {
                    if (CallFailedException.isTransient(failure)) {
                      members.markFailed(member);
                    }
                    scheduleReconnect();
                  }
                }));
  }

  private void startStream(WatchStream newStream) {
    stream = newStream;
    newStream.start();
    List<Watch> all = List.copyOf(watches.values());
    watches.clear();
    for (Watch watch : all) {
      assignId(watch);
      newStream.sendCreateRequest(watch);
    }
  }

  private void onStreamClosed(WatchStream closedStream, Status status) {
    if (stream != closedStream) {
      return;
    }
    LOGGER.log(Level.DEBUG, "The watch stream to {0} ended: {1}", closedStream.member, status);
    members.markFailed(closedStream.member);
    closedStream.member.connector().onCallFailed(closedStream.channel);
    if (CallFailedException.requiresLogin(new CallFailedException(status), closedStream.token)) {
      login.invalidate(closedStream.token);
    }
    replaceStream(closedStream);
  }

  /**
   * Replaces the stream after etcd has refused a watch. etcd authorizes each new watch with the
   * auth token that opened the stream, and etcd 3.4 reports an expired token as a missing
   * permission. Every refusal therefore leads to a new login and a new stream. The other watches
   * keep working during the back-off.
   */
  private void onWatchRefused(WatchStream source, String reason) {
    if (source.refused) {
      return;
    }
    source.refused = true;
    long backoffNanos = BACKOFF_NANOS_MIN << Math.min(consecutiveRefusals, REFUSAL_DOUBLINGS_MAX);
    consecutiveRefusals++;
    LOGGER.log(
        consecutiveRefusals == REFUSALS_UNTIL_WARNING ? Level.WARNING : Level.DEBUG,
        "etcd at {0} refuses a watch, so waiters are notified late: {1}",
        source.member,
        reason);
    var _ =
        schedule(
            backoffNanos,
            () -> {
              if (stream == source) {
                login.invalidate(source.token);
                replaceStream(source);
              }
            });
  }

  private void replaceStream(WatchStream old) {
    stream = null;
    old.cancel();
    for (Watch watch : List.copyOf(watches.values())) {
      watch.watcher.onInterrupted();
    }
    if (!closed && !watches.isEmpty()) {
      scheduleReconnect();
    }
  }

  /** Reconnects with exponential backoff. */
  private void scheduleReconnect() {
    long backoffNanos = BACKOFF_NANOS_MIN << Math.min(consecutiveFailures, BACKOFF_DOUBLINGS_MAX);
    consecutiveFailures++;
    var _ =
        schedule(
            backoffNanos,
            () -> {
              if (!closed && stream == null && !watches.isEmpty()) {
                connect();
              }
            });
  }

  private Scheduler.Timer schedule(long nanos, Runnable task) {
    return context.scheduler().schedule(() -> serial.run(task), nanos);
  }

  private void onWatchMessage(WatchStream source, WatchMessage message) {
    if (stream != source) {
      return;
    }
    if (ProxyCheck.observe(source.member, message)) {
      onStreamClosed(source, Status.FAILED_PRECONDITION.withDescription("it is a gRPC proxy"));
      return;
    }
    consecutiveFailures = 0;
    source.member.markHealthy();
    if (message.created()) {
      if (message.canceled()) {
        onWatchRefused(source, message.reason());
        return;
      }
      source.pendingCreateRequests--;
      if (source.pendingCreateRequests == 0) {
        consecutiveRefusals = 0;
      }
    }
    Watch watch = watches.get(message.watchId());
    if (watch == null) {
      return;
    }
    if (message.canceled()) {
      // Restart the watch. The server must have cancelled it, because the client removes a watch
      // from the map before cancelling it.
      watches.remove(watch.id);
      watch.watcher.onInterrupted();
      assignId(watch);
      source.sendCreateRequest(watch);
    } else if (message.created()) {
      watch.watcher.onStarted(message.revision());
    } else if (!message.events().isEmpty()) {
      watch.watcher.onEvents(message.revision(), message.events());
    }
  }

  /** Cancels all watches, and ignores new ones. */
  void close() {
    serial.run(() -> {
      closed = true;
      watches.clear();
      if (stream != null) {
        stream.cancel();
        stream = null;
      }
    });
  }

  /** One gRPC watch stream. Its state is confined to the serial executor. */
  private final class WatchStream extends ClientCall.Listener<byte[]> {

    private final Member member;
    private final ManagedChannel channel;
    private final String token;
    private final ClientCall<byte[], byte[]> call;
    private Scheduler.Timer timer = () -> {};
    private boolean receivedSinceCheck;
    private boolean progressRequested;
    private long progressRequestedNanos;
    private long checkedNanos;
    private boolean refused;
    private int pendingCreateRequests;

    /** Opens the stream. No message is delivered before {@link #start}. */
    WatchStream(Target target) {
      this.member = target.member();
      this.channel = target.channel();
      this.token = target.token();
      Metadata headers = Login.headers(token);
      headers.put(REQUIRE_LEADER, "true");
      this.call = Methods.start(channel, Rpcs.WATCH, CallOptions.DEFAULT, headers, this);
    }

    void start() {
      call.request(1);
      scheduleIdleCheck();
    }

    private void scheduleIdleCheck() {
      timer = schedule(IDLE_CHECK_NANOS, this::checkIdle);
    }

    private void checkIdle() {
      if (stream != this) {
        return;
      }
      if (receivedSinceCheck) {
        progressRequested = false;
      } else if (!progressRequested) {
        progressRequested = true;
        progressRequestedNanos = context.time().nanos();
        send(WatchMessage.progress());
      } else if (!member.isDrainingBacklog(progressRequestedNanos, checkedNanos)) {
        onStreamClosed(
            this, Status.DEADLINE_EXCEEDED.withDescription("no response to a progress request"));
        return;
      }
      checkedNanos = context.time().nanos();
      receivedSinceCheck = false;
      scheduleIdleCheck();
    }

    void sendCreateRequest(Watch watch) {
      pendingCreateRequests++;
      send(WatchMessage.create(watch.id, watch.range));
    }

    void send(byte[] message) {
      call.sendMessage(message);
    }

    void cancel() {
      timer.cancel();
      call.cancel("no longer needed", null);
    }

    @Override
    public void onMessage(byte[] bytes) {
      WatchMessage message = WatchMessage.parse(bytes);
      call.request(1);
      serial.run(() -> {
        receivedSinceCheck = true;
        onWatchMessage(this, message);
      });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      serial.run(() -> onStreamClosed(this, status));
    }
  }
}

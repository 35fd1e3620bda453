package dev.holdfast.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockView.Party;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the detection of a stalled watch: one that delivers no event although the holder's key was
 * deleted. The detector then reloads the mirror, the client's local copy of the lock's queue.
 */
class WatchStallDetectorTest {

  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "silent");
  private static final String KEY = new Keys("hf").requestKey(LOCK, 0x4711, 0);

  /** The metric that counts completed transactions. */
  private static final String TRANSACTIONS_METRIC =
      "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Txn\","
          + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"}";

  private final BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
  private final AtomicInteger reloads = new AtomicInteger();
  private EtcdServer server;
  private RawEtcd raw;
  private Cluster cluster;
  private QueueMirror mirror;

  @BeforeEach
  void createMirrorWithStalledWatch() {
    server = EtcdServer.start();
    raw = server.raw();
    EtcdOptions options = EtcdOptions.of(StoreAddress.parse(server.uri()));
    EtcdErrors errors = new EtcdErrors(options);
    StoreContext context =
        new StoreContext(
            "silence",
            "host",
            1,
            new SystemTime(),
            (task, nanos) -> {
              timers.add(task);
              return () -> timers.remove(task);
            });
    cluster = new Cluster(options, errors, context);
    // Warms up the connection, because the first call is slow on a busy machine.
    TestSession.await(cluster.check("hf/"));
    raw.put(KEY, "", 0);
    long created = raw.keys(KEY).get(0).createRevision();
    mirror = new QueueMirror(new QueueLayout(cluster.keys(), LOCK));
    String text = new EntryValue(new RequestId("r"), Request.ALL, 0, Party.UNKNOWN).format();
    mirror.load(created, List.of(new KeyValue(KEY, text, created, created, 0)));
    WatchStallDetector detector =
        new WatchStallDetector(cluster, new Serial(), mirror, () -> true, reloads::incrementAndGet);
    detector.start();
  }

  @AfterEach
  void close() {
    TestSession.await(cluster.close());
    server.close();
  }

  @Test
  void holderDeleted_mirrorIsReloaded() throws Exception {
    raw.delete(KEY);
    timers.take().run();
    await().until(() -> reloads.get() == 1);
    assertThat(timers).as("the timer of the next check").hasSize(1);
  }

  @Test
  void holderExists_mirrorIsNotReloaded() throws Exception {
    long before = raw.metric(TRANSACTIONS_METRIC);
    timers.take().run();
    await().until(() -> raw.metric(TRANSACTIONS_METRIC) > before);
    raw.delete(KEY);
    timers.take().run();
    await().until(() -> reloads.get() == 1);
  }
}

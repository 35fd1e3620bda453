package dev.holdfast.zookeeper.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.ordered.SequenceFloor;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.zookeeper.ServerFixture;
import dev.holdfast.zookeeper.connection.Connector;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A ticket without its revision or its floor would give a holder too low a token. */
class FloorNodeTest extends ServerFixture {

  private static final long FLOOR = 1_000_000;
  private static final long SESSION = 1;
  private static final NodePaths PATHS = new NodePaths("/hf", false);

  private SessionCalls calls;

  @BeforeEach
  void raiseFloor() throws Exception {
    PausableTime time = closeAfterTest(new PausableTime());
    StoreContext context = new StoreContext("test", "host", 1, time, time);
    ZooKeeperOptions options =
        ZooKeeperOptions.of(
            StoreAddress.parse(address(server.getClientPort()) + "?connectTimeout=1m&timeout=30s"),
            false);
    Connector connector = new Connector(options, context);
    closeAfterTest(() -> connector.close().get());
    calls = new SessionCalls(connector.open(WAIT, event -> {}).get(), options, PATHS, context);
    create(PATHS.session(SESSION));
    TestSession.await(calls.floor().raise(FLOOR));
    assertThat(drawSequence()).isGreaterThan(FLOOR);
  }

  @Test
  void ticketThatCannotBeWritten_fails() {
    create(PATHS.session(SESSION) + "~ticket");

    assertThatThrownBy(this::drawSequence).hasMessageContaining("could not write");
  }

  @Test
  void ticketWhoseFloorCannotBeRead_fails() throws Exception {
    server
        .tree()
        .setACL(PATHS.floor(), List.of(new ACL(Perms.WRITE, new Id("world", "anyone"))), 1);

    assertThatThrownBy(this::drawSequence).hasStackTraceContaining(PATHS.floor());
  }

  private void create(String path) {
    Op create = calls.create(path, "v=1" + SequenceFloor.SESSION_MARKER, CreateMode.EPHEMERAL);
    assertThat(TestSession.await(calls.multiWithParents(List.of(create), calls.deadline())).ok())
        .isTrue();
  }

  private long drawSequence() {
    SequenceFloor.Ticket ticket = TestSession.await(calls.floor().drawTicket(SESSION));
    return ticket.revision() + ticket.value().offset();
  }
}

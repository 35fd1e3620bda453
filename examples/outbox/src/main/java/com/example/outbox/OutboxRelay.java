package com.example.outbox;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Partition;
import dev.holdfast.Partitions;
import dev.holdfast.guard.jdbc.FencedDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/** Two ways to empty the outbox from several instances. Use one of them. */
public final class OutboxRelay {

  private final LockClient locks;
  private final FencedDatabase database;
  private final Outbox outbox;

  public OutboxRelay(LockClient locks, DataSource dataSource, Outbox outbox) {
    this.locks = locks;
    this.outbox = outbox;

    database = FencedDatabase.of(dataSource).withIdleTimeout(Duration.ofSeconds(30));
  }

  /** Sends continuously, until the result is closed. */
  public Partitions start() {
    return locks.partitions("outbox", Outbox.PARTITIONS).start(this::relay);
  }

  private void relay(Partition partition) throws Exception {
    while (partition.isActive()) { // false once it must be handed over, or is lost
      boolean sent =
          database.call(
              partition.lease(), connection -> outbox.sendNext(partition.index(), connection));
      if (!sent) {
        partition.sleep(Duration.ofMillis(500));
      }
    }
  }

  /** Sends one batch of each partition that no other instance is working on. */
  public void sweep() throws Exception {
    List<Integer> order = new ArrayList<>(IntStream.range(0, Outbox.PARTITIONS).boxed().toList());
    Collections.shuffle(order); // so that the instances rarely meet
    for (int index : order) {
      try (Lease lease = locks.lock("outbox/" + index).tryAcquire(Duration.ZERO).orElse(null)) {
        if (lease != null) {
          database.run(lease, connection -> outbox.sendNext(index, connection));
        }
      }
    }
  }
}

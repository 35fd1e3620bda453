package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooKeeper;

/** Three ZooKeeper servers, of which one at a time may be down or partitioned. */
final class ZooKeeperServers implements Servers {

  private final ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.startPartitionable();

  /** As of the last health check. */
  private ZooKeeperNode leader = ensemble.leader();

  @Override
  public Network network() {
    return Network.ofBytes(ensemble.members().stream().map(ZooKeeperNode::port));
  }

  @Override
  public String uri() {
    return ensemble.uri();
  }

  @Override
  public Set<Mischief> faults() {
    return EnumSet.of(
        Mischief.ONE_WAY,
        Mischief.SERVER_PAUSE,
        Mischief.SERVER_RESTART,
        Mischief.SERVER_PARTITION,
        Mischief.CRASH_FAILOVER,
        Mischief.FREEZE_FAILOVER,
        Mischief.PARTITION_FAILOVER);
  }

  @Override
  public boolean isHealthy() {
    List<String> modes = ensemble.members().stream().map(ZooKeeperNode::mode).toList();
    if (!modes.contains("leader") || Collections.frequency(modes, "follower") != 2) {
      return false;
    }
    leader = ensemble.members().get(modes.indexOf("leader"));
    return true;
  }

  @Override
  public void plan(Draw draw, Fault fault) {
    ZooKeeperNode member = draw.mischief().isFailover() ? leader : draw.oneOf(ensemble.members());
    switch (draw.mischief()) {
      case SERVER_PAUSE, FREEZE_FAILOVER ->
          outage(draw, fault.run(member::pause), member).run(member::resume);
      case SERVER_RESTART, CRASH_FAILOVER ->
          outage(draw, fault.run(member::kill), member).run(member::restart);
      case SERVER_PARTITION, PARTITION_FAILOVER ->
          outage(draw, fault.run(() -> ensemble.isolate(member)), member).run(ensemble::heal);
      default -> throw draw.unsupported();
    }
  }

  private Fault outage(Draw draw, Fault fault, ZooKeeperNode down) {
    return draw.mischief().isFailover()
        ? fault.await(
            "a new leader",
            () ->
                ensemble.members().stream()
                    .anyMatch(member -> member != down && member.mode().equals("leader")))
        : fault.delay(draw.time());
  }

  @Override
  public List<String> leftovers() {
    try (ZooKeeper client = ensemble.leader().client()) {
      List<String> entries = new ArrayList<>();
      ZKUtil.visitSubTreeDFS(client, "/", false, (code, path, unused, name) -> entries.add(path));
      // Parents remain until the server reaps them.
      entries.removeIf(path -> !path.matches("/hf/(lock|semaphore)/.+~lock--?\\d+"));
      return entries;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while listing nodes", e);
    } catch (IOException | KeeperException e) {
      throw new IllegalStateException("Could not list the nodes", e);
    }
  }

  @Override
  public void close() {
    ensemble.close();
  }
}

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

/** Three ZooKeeper servers. At most one is down or partitioned at a time. */
final class ZooKeeperServers implements StoreServers {

  private final ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.startPartitionable();

  /** The leader at the last health check. */
  private ZooKeeperNode leader = ensemble.leader();

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(ensemble.members().stream().map(ZooKeeperNode::port));
  }

  @Override
  public String uri() {
    return ensemble.uri();
  }

  @Override
  public Set<FaultKind> faults() {
    return EnumSet.of(
        FaultKind.ONE_SERVER_UNREACHABLE,
        FaultKind.SERVER_PAUSE,
        FaultKind.SERVER_RESTART,
        FaultKind.SERVER_PARTITION,
        FaultKind.CRASH_FAILOVER,
        FaultKind.PAUSE_FAILOVER,
        FaultKind.PARTITION_FAILOVER);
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
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    ZooKeeperNode member = params.kind().isFailover() ? leader : params.pick(ensemble.members());
    switch (params.kind()) {
      case SERVER_PAUSE, PAUSE_FAILOVER ->
          awaitOutageEnd(params, fault.run(member::pause), member).run(member::resume);
      case SERVER_RESTART, CRASH_FAILOVER ->
          awaitOutageEnd(params, fault.run(member::kill), member).run(member::restart);
      case SERVER_PARTITION, PARTITION_FAILOVER ->
          awaitOutageEnd(params, fault.run(() -> ensemble.isolate(member)), member)
              .run(ensemble::heal);
      default -> throw params.unsupported();
    }
  }

  /** Adds a step that waits for a new leader in a failover, and for a fixed time otherwise. */
  private FaultSequence awaitOutageEnd(
      FaultParameters params, FaultSequence fault, ZooKeeperNode down) {
    return params.kind().isFailover()
        ? fault.await(
            "a new leader",
            () ->
                ensemble.members().stream()
                    .anyMatch(member -> member != down && member.mode().equals("leader")))
        : fault.delay(params.duration());
  }

  @Override
  public List<String> leftovers() {
    try (ZooKeeper client = ensemble.leader().client()) {
      List<String> paths = new ArrayList<>();
      ZKUtil.visitSubTreeDFS(client, "/", false, (code, path, _, name) -> paths.add(path));
      // Only holder and waiter nodes count. Their empty parent nodes remain until the server
      // deletes them.
      paths.removeIf(path -> !path.matches("/hf/(lock|semaphore)/.+~lock--?\\d+"));
      return paths;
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

package dev.holdfast.verification.maintenance;

import static dev.holdfast.testing.server.AdminTool.etcdctl;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.AdminTool;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Maintenance of etcd and ZooKeeper. */
final class QuorumProcedures {

  private QuorumProcedures() {}

  static void etcdRollingRestart() throws Exception {
    try (EtcdCluster cluster = EtcdCluster.start();
        Workload load = new Workload(cluster.uri())) {
      for (int i = 0; i < 3; i++) {
        EtcdServer member = cluster.members().get(i);
        EtcdServer next = cluster.members().get((i + 1) % 3);
        load.unnoticed(() -> {
          if (cluster.leader() == member) {
            String id = etcdctl(next).run("endpoint", "status").split(", ", -1)[1];
            etcdctl(member).run("move-leader", id);
          }
          member.kill();
          member.restart();
          etcdctl(member).run("endpoint", "health");
          etcdctl(member).run("defrag");
        });
      }
    }
  }

  static void etcdAuthentication() throws Exception {
    try (EtcdServer server = EtcdServer.start()) {
      AdminTool etcdctl = etcdctl(server);
      for (String command :
          List.of(
              "user add root:root",
              "role add root",
              "user grant-role root root",
              "user add app:secret",
              "role add locks",
              "role grant-permission locks --prefix readwrite hf/",
              "user grant-role app locks")) {
        etcdctl.run(command.split(" ", -1));
      }
      try (Workload load = new Workload("etcd://app:secret@" + server.hostAndPort())) {
        load.unnoticed(() -> etcdctl.run("auth", "enable"));
        load.unnoticed(() -> etcdctl.run("--user=root:root", "auth", "disable"));
      }
    }
  }

  static void etcdRestore() throws Exception {
    try (EtcdServer server = EtcdServer.start();
        Workload load = new Workload(server.uri() + "?ttl=6s")) {
      AtomicReference<Path> snapshot = new AtomicReference<>();
      load.unnoticed(() -> snapshot.set(server.saveSnapshot()));
      load.losingData(() -> {
        server.restoreSnapshot(snapshot.get());
        raiseTokens(server.uri());
      });
    }
  }

  /** The ensemble serves nobody while it elects a leader. */
  static void zooKeeperRollingRestart() throws Exception {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.start();
        Workload load = new Workload(ensemble.uri())) {
      ZooKeeperNode leader = ensemble.leader();
      for (ZooKeeperNode member : ensemble.members()) {
        if (member != leader) {
          load.unnoticed(() -> restart(member));
        }
      }
      load.withOutage(() -> restart(leader));
    }
  }

  static void zooKeeperRebuild() throws Exception {
    try (ZooKeeperNode server = ZooKeeperNode.start();
        Workload load = new Workload(server.uri() + "?ttl=6s")) {
      load.losingData(() -> {
        server.rebuild();
        raiseTokens(server.uri());
      });
    }
  }

  private static void restart(ZooKeeperNode member) {
    member.kill();
    member.restart();
    member.awaitReady();
  }

  private static void raiseTokens(String url) {
    try (LockClient admin = LockClient.connect(url + "?connectTimeout=30s")) {
      admin.raiseTokens(1L << 50);
    }
  }
}

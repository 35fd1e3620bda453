package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.FileTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.StatPersisted;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/**
 * A ZooKeeper in which each node has its original zxids, owner and counter. No client can set
 * those, so the server runs in this JVM. The rows are {@code session ID TIMEOUT}, {@code node PATH
 * DATA} with the fields of {@link StatPersisted}, and {@code zxid LAST}.
 */
final class ZooKeeperSampleServer implements SampleServer {

  private final Path folder = Files.createTempDirectory("holdfast-zookeeper-");
  private final ZooKeeperServer server = new ZooKeeperServer(folder.toFile(), folder.toFile(), 100);
  private final ServerCnxnFactory connections;
  private final DataTree tree;

  ZooKeeperSampleServer(Sample sample) throws IOException, InterruptedException, KeeperException {
    server.setMaxSessionTimeout((int) DOWNTIME.toMillis());
    server.startdata();
    tree = server.getZKDatabase().getDataTree();
    long shift = Duration.between(sample.written(), Instant.now()).toMillis();
    for (List<String> row : sample.rows()) {
      switch (row.getFirst()) {
        case "session" ->
            server
                .getZKDatabase()
                .getSessionWithTimeOuts()
                .put(Long.valueOf(row.get(1)), Integer.valueOf(row.get(2)));
        case "node" -> create(row, shift);
        default -> {
          tree.lastProcessedZxid = Long.parseLong(row.get(1));
          server.setZxid(tree.lastProcessedZxid);
        }
      }
    }
    // Creating a child has changed its parent's fields.
    sample.rows().stream()
        .filter(row -> row.getFirst().equals("node"))
        .forEach(row -> tree.getNode(row.get(1)).stat = stat(row, shift));
    // The factory installs a handler that would hide the uncaught exceptions of this JVM.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    InetSocketAddress freePort = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
    connections = ServerCnxnFactory.createFactory(freePort, 0);
    Thread.setDefaultUncaughtExceptionHandler(handler);
    connections.startup(server);
  }

  private void create(List<String> row, long shift) throws KeeperException {
    byte[] data = SampleServer.shiftTimes(row.get(2), shift).getBytes(UTF_8);
    long owner = stat(row, shift).getEphemeralOwner();
    tree.createNode(row.get(1), data, ZooDefs.Ids.OPEN_ACL_UNSAFE, owner, -1, 0, 0);
  }

  private static StatPersisted stat(List<String> row, long shift) {
    long[] f = row.stream().skip(3).mapToLong(Long::parseLong).toArray();
    return new StatPersisted(
        f[0], f[1], f[2] + shift, f[3] + shift, (int) f[4], (int) f[5], (int) f[6], f[7], f[8]);
  }

  @Override
  public String address() {
    return "127.0.0.1:" + connections.getLocalPort();
  }

  @Override
  public List<List<String>> dump() {
    List<List<String>> rows = new ArrayList<>();
    server
        .getZKDatabase()
        .getSessionWithTimeOuts()
        .forEach((id, timeout) -> rows.add(List.of("session", "" + id, "" + timeout)));
    dumpChildren("", rows);
    rows.add(List.of("zxid", "" + server.getZxid()));
    return rows;
  }

  private void dumpChildren(String parent, List<List<String>> rows) {
    for (String child : new TreeSet<>(tree.getNode(parent).getChildren())) {
      String path = parent + "/" + child;
      if (path.equals("/zookeeper")) {
        continue;
      }
      DataNode node = tree.getNode(path);
      String data = node.getData() == null ? "" : new String(node.getData(), UTF_8);
      List<String> row = new ArrayList<>(List.of("node", path, data));
      StatPersisted stat = node.stat;
      LongStream.of(
              stat.getCzxid(),
              stat.getMzxid(),
              stat.getCtime(),
              stat.getMtime(),
              stat.getVersion(),
              stat.getCversion(),
              stat.getAversion(),
              stat.getEphemeralOwner(),
              stat.getPzxid())
          .forEach(field -> row.add(Long.toString(field)));
      rows.add(row);
      dumpChildren(path, rows);
    }
  }

  @Override
  public void endSessions() {
    List.copyOf(tree.getSessions()).forEach(server::closeSession);
    await().until(() -> tree.getEphemeralsCount() == 0);
  }

  @Override
  public void close() {
    connections.shutdown();
    try {
      server.getTxnLogFactory().close();
      FileTree.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

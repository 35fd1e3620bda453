package dev.holdfast.verification.load;

import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import dev.holdfast.verification.chaos.ProxyNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** One etcd member. */
final class EtcdDeployment implements Deployment {

  private final EtcdServer server = EtcdServer.start();

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(Stream.of(server.port()));
  }

  @Override
  public long commands() {
    return server.raw().metrics().entrySet().stream()
        .filter(metric -> metric.getKey().startsWith("grpc_server_msg_received_total"))
        .map(Map.Entry::getValue)
        .mapToLong(Double::longValue)
        .sum();
  }

  @Override
  public Keys keys() {
    List<String> sessions = new ArrayList<>();
    List<String> locks = new ArrayList<>();
    for (RawEtcd.StoredKey stored : server.raw().keys("hf/")) {
      (stored.key().startsWith("hf/session/") ? sessions : locks).add(stored.key());
    }
    return new Keys(sessions, locks, 0);
  }

  @Override
  public void close() {
    server.close();
  }
}

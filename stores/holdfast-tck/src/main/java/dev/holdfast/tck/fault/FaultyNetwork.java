package dev.holdfast.tck.fault;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An address for {@link dev.holdfast.LockClient#connect} that reaches a store through a {@link
 * FaultyStore}. Thread-safe.
 */
public final class FaultyNetwork implements AutoCloseable {

  /** The URI scheme of these addresses. */
  static final String SCHEME = "faulty";

  private static final Map<String, FaultyNetwork> NETWORKS = new ConcurrentHashMap<>();
  private static final AtomicLong LAST_ID = new AtomicLong();

  private final String id = "network-" + LAST_ID.incrementAndGet();
  private final String storeUri;
  private final Faults faults;
  private final List<FaultyStore> stores = new CopyOnWriteArrayList<>();

  private FaultyNetwork(String storeUri, Faults faults) {
    this.storeUri = storeUri;
    this.faults = faults;
  }

  /**
   * Creates a network to a store.
   *
   * @param storeUri the store's real address
   * @param faults the faults to inject
   * @return the network, which the caller must close
   */
  public static FaultyNetwork to(String storeUri, Faults faults) {
    FaultyNetwork network = new FaultyNetwork(storeUri, faults);
    NETWORKS.put(network.id, network);
    return network;
  }

  /**
   * Returns the address for clients.
   *
   * @return the URI
   */
  public String uri() {
    return SCHEME + "://" + id;
  }

  /**
   * Returns the fault configuration.
   *
   * @return the faults
   */
  public Faults faults() {
    return faults;
  }

  /**
   * Returns the store of the client that connected last.
   *
   * @return the store
   * @throws IllegalStateException if no client has connected
   */
  public FaultyStore store() {
    if (stores.isEmpty()) {
      throw new IllegalStateException("No client has connected to " + uri());
    }
    return stores.get(stores.size() - 1);
  }

  static FaultyNetwork find(String id) {
    FaultyNetwork network = NETWORKS.get(id);
    if (network == null) {
      throw new IllegalArgumentException("There is no network '" + id + "'");
    }
    return network;
  }

  String storeUri() {
    return storeUri;
  }

  void add(FaultyStore store) {
    stores.add(store);
  }

  @Override
  public void close() {
    NETWORKS.remove(id);
  }
}

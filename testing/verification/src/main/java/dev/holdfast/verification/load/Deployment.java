package dev.holdfast.verification.load;

import dev.holdfast.verification.chaos.ProxyNetwork;
import java.util.List;

/** The running servers of a store, and their statistics. Not thread-safe. */
public interface Deployment extends AutoCloseable {

  /** The address without proxies. It has no options. */
  String uri();

  /** Starts a proxy for each server. The caller closes them. */
  ProxyNetwork createNetwork();

  /** The number of commands that the servers have executed, including those within scripts. */
  long commands();

  /** Reads the keys directly from the servers. */
  Keys keys();

  @Override
  void close();

  /**
   * The content of a store.
   *
   * @param sessions the keys of sessions and the fixed keys of the layout
   * @param locks the keys of holders, waiters, semaphores and latches, and any unknown key
   * @param expiring the number of keys that outlive their lock by design and expire later
   */
  record Keys(List<String> sessions, List<String> locks, long expiring) {}
}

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
   * The keys in a store, by purpose.
   *
   * @param sessions the keys of client sessions, and the store's permanent bookkeeping keys
   * @param locks the keys of holders, waiters, semaphores and latches, and any unknown key
   * @param expiring the number of keys, such as fencing token counters, that outlive their lock by
   *     design and expire later
   */
  record Keys(List<String> sessions, List<String> locks, long expiring) {}
}

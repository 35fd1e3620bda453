package dev.holdfast.etcd.session;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreSession;

/** A session whose requests are keys of etcd. */
public sealed interface EntrySession extends StoreSession permits EtcdSession, ConcurrencySession {

  /** The key of a request that this session has made. */
  String keyOf(ResourceId resource, RequestId id);
}

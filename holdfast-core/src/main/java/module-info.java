/**
 * Distributed locks that stay correct when a process pauses, crashes or loses its network
 * connection. Contains the API, the store SPI and the in-memory store.
 */
module dev.holdfast.core {
  // Needed by the Redis client Lettuce, which is an automatic module and so cannot declare this
  // dependency itself.
  requires jdk.net;
  requires static jdk.jfr;
  requires static transitive java.sql;
  requires static transitive org.jspecify;

  exports dev.holdfast;
  exports dev.holdfast.spi;

  // Internal packages for other modules. The exports are unqualified, because Maven and IDEs
  // put those modules on the class path, which a qualified export does not reach.
  exports dev.holdfast.sql;
  exports dev.holdfast.store.codec;
  exports dev.holdfast.store.ordered;
  exports dev.holdfast.store.support;

  uses dev.holdfast.spi.LockStoreProvider;

  provides dev.holdfast.spi.LockStoreProvider with
      dev.holdfast.memory.MemoryStoreProvider;
}

/**
 * Distributed locks that stay correct when a process pauses, crashes or loses its network
 * connection. Contains the API, the store SPI and the in-memory store.
 */
module dev.holdfast.core {
  // Needed by Lettuce, which is an automatic module and cannot require it.
  requires jdk.net;
  requires static jdk.jfr;
  requires static transitive org.jspecify;

  exports dev.holdfast;
  exports dev.holdfast.spi;

  // Internal. Unqualified, because Maven and IDEs leave the stores on the class path.
  exports dev.holdfast.store.codec;
  exports dev.holdfast.store.ordered;
  exports dev.holdfast.store.support;

  uses dev.holdfast.spi.LockStoreProvider;

  provides dev.holdfast.spi.LockStoreProvider with
      dev.holdfast.memory.MemoryStoreProvider;
}

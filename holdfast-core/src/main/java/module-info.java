/**
 * Locks over several processes that stay correct when one of them pauses, crashes or loses the
 * network: the API, the SPI of stores, and the in-process store.
 */
module dev.holdfast.core {
  // For Lettuce, which as an automatic module can't require it.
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

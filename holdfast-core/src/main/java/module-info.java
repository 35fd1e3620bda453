/**
 * Locks over several processes that stay correct when one of them pauses, crashes or loses the
 * network: the API, the SPI of stores, and the in-process store.
 */
// The store modules are not on the module path when this one is compiled.
@SuppressWarnings("module")
module dev.holdfast.core {
  // For Lettuce, which as an automatic module can't require it.
  requires jdk.net;
  requires static jdk.jfr;
  requires static transitive org.jspecify;

  exports dev.holdfast;
  exports dev.holdfast.spi;
  exports dev.holdfast.store.support to
      dev.holdfast.etcd,
      dev.holdfast.redis,
      dev.holdfast.zookeeper;

  exports dev.holdfast.store.codec to dev.holdfast.etcd, dev.holdfast.zookeeper;
exports dev.holdfast.store.ordered to dev.holdfast.etcd, dev.holdfast.zookeeper;

uses dev.holdfast.spi.LockStoreProvider;

  provides dev.holdfast.spi.LockStoreProvider with
      dev.holdfast.memory.MemoryStoreProvider;
}

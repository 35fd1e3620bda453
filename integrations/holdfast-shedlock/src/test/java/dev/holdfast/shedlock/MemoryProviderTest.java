package dev.holdfast.shedlock;

/** ShedLock's tests with locks in the process. */
class MemoryProviderTest extends ProviderContract {

  MemoryProviderTest() {
    super("memory://MemoryProviderTest");
  }
}

package dev.holdfast.shedlock;

/** Runs ShedLock's provider tests on the in-memory store. */
class MemoryProviderTest extends ProviderContract {

  MemoryProviderTest() {
    super("memory://MemoryProviderTest");
  }
}

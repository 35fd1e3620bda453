package dev.holdfast.shedlock;

import org.junit.jupiter.api.Tag;

/** Runs ShedLock's provider tests on the in-memory store. */
@Tag("slow")
class MemoryProviderTest extends ProviderContract {

  MemoryProviderTest() {
    super("memory://MemoryProviderTest");
  }
}

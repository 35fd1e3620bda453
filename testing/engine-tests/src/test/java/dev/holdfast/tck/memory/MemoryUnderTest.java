package dev.holdfast.tck.memory;

import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.StoreUnderTest;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

public final class MemoryUnderTest implements StoreUnderTest {

  private final String name = "tck-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, new SystemTime());

  @Override
  public String uri() {
    return "memory://" + name;
  }

  @Override
  public boolean hasFloor() {
    return true;
  }

  @Override
  public Set<Feature> requiredFeatures() {
    return EnumSet.allOf(Feature.class);
  }

  @Override
  public Set<Capability> capabilities() {
    return EnumSet.complementOf(EnumSet.of(Capability.SERVES_AT_END));
  }

  @Override
  public List<String> leftovers() {
    return storeState.resources().stream().map(ResourceId::toString).toList();
  }

  @Override
  public List<String> sessions() {
    return storeState.sessions();
  }

  @Override
  public void endSession(String sessionId) {
    storeState.endSession(sessionId);
  }

  @Override
  public void forget(ResourceId resource) {
    storeState.forget(resource);
  }

  @Override
  public int awaiting(ResourceId latch) {
    return storeState.awaiting(latch);
  }

  @Override
  public void close() {
    storeState.close();
  }
}

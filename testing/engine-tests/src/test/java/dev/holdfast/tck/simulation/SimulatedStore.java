package dev.holdfast.tck.simulation;

import dev.holdfast.LockView;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.ResourceId;
import java.util.List;

/**
 * Direct access to a simulation's store, bypassing the faulty network, for checking invariants and
 * ending sessions.
 */
interface SimulatedStore {
  String uri();

  List<String> sessions();

  List<ResourceId> resources();

  LockView inspect(ResourceId resource);

  void endSession(String id);

  void close();

  /** The in-process store. */
  record Memory(String uri, MemorySpaceView view) implements SimulatedStore {
    @Override
    public List<String> sessions() {
      return view.sessions();
    }

    @Override
    public List<ResourceId> resources() {
      return view.resources();
    }

    @Override
    public LockView inspect(ResourceId resource) {
      return view.inspect(resource);
    }

    @Override
    public void endSession(String id) {
      view.endSession(id);
    }

    @Override
    public void close() {
      view.close();
    }
  }
}

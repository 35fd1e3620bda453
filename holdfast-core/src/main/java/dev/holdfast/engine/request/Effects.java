package dev.holdfast.engine.request;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;

/**
 * Store calls, wake-ups and callbacks that a state transition defers until its mutex is released.
 * They run in order. Confined to the transition's thread.
 */
public final class Effects {

  private static final Logger LOGGER = System.getLogger(Effects.class.getName());

  // Many transitions have no effect, and so need no list.
  private List<Runnable> actions = List.of();

  public void add(Runnable effect) {
    if (actions.isEmpty()) {
      actions = new ArrayList<>(4);
    }
    actions.add(effect);
  }

  public void run() {
    // The list does not grow during this loop: an effect that changes state starts a new
    // transition, with its own Effects.
    for (int i = 0; i < actions.size(); i++) {
      try {
        actions.get(i).run();
      } catch (RuntimeException | Error failure) {
        // The remaining effects wake waiters and end requests, so they must still run.
        LOGGER.log(Level.ERROR, "An effect of a transition failed", failure);
      }
    }
  }
}

package dev.holdfast.spring.starter.defaults;

import java.util.Locale;

/** Where a holder stops until its lock has passed to another. */
enum Stall {
  AFTER_READ,
  /** In the driver, after every check: in its {@code commit}, or in a write that commits itself. */
  IN_COMMIT;

  private static final class Plan {
    final Stall place;

    final Runnable action;
    boolean hasWritten;

    Plan(Stall place, Runnable action) {
      this.place = place;

      this.action = action;
    }
  }

  private static final ThreadLocal<Plan> NEXT = new ThreadLocal<>();

  /** Runs the action when this thread next reaches the place. */
  void plan(Runnable action) {
    NEXT.set(new Plan(this, action));
  }

  void reach() {
    Plan plan = NEXT.get();
    if (plan != null && plan.place == this) {
      NEXT.remove();
      plan.action.run();
    }
  }

  /** Called for each step of the driver. */
  static void before(String step, boolean autoCommit) {
    Plan plan = NEXT.get();
    if (plan != null) {
      plan.hasWritten |= step.toLowerCase(Locale.ROOT).matches("update product.*|.* store_sold.*");
      if (plan.hasWritten && (autoCommit || step.equals("commit"))) {
        IN_COMMIT.reach();
      }
    }
  }
}

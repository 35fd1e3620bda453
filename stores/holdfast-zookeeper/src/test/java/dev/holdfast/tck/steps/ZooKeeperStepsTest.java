package dev.holdfast.tck.steps;

import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Nested;

/** Failures and races at each step of an operation. */
class ZooKeeperStepsTest {

  @Nested
  class DefaultLayout extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedZooKeeper("");
    }
  }

  @Nested
  class CuratorLayout extends LockStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedZooKeeper("&layout=curator");
    }

    @Override
    Set<StepFault> failures() {
      return EnumSet.of(StepFault.LOST_REQUEST, StepFault.LOST_RESPONSE);
    }
  }
}

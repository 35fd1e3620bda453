package dev.holdfast.tck.steps;

import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** Failures and races at each step of an operation. */
class EtcdStepsTest {

  @Nested
  class DefaultLayout extends StoreStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedEtcd("");
    }
  }

  @Nested
  class ConcurrencyLayout extends LockStepsContract {
    @Override
    SteppedServer startServer() throws Exception {
      return new SteppedEtcd("&layout=concurrency");
    }

    @Override
    Set<StepFault> failures() {
      return EnumSet.of(StepFault.LOST_REQUEST, StepFault.LOST_RESPONSE);
    }

    @Test
    void minimumHold_survivesFailuresOfItsWriteAndOfTheRelease() {
      checkMinimumHold();
    }
  }
}

package dev.holdfast.testing;

import java.util.Optional;
import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Applies {@link SampledBelow}, unless the tests were selected by name. JUnit finds it as a
 * service, because it ignores conditions on a suite class.
 */
public final class ContractSample implements PostDiscoveryFilter {

  /** The safety rules of each primitive, and what a later JDK repeats. */
  private static final Set<String> CONTRACTS =
      Set.of(
          "MutexContract",
          "LossContract",
          "TokenContract",
          "RequestContract",
          "BatchRequestContract",
          "ReleaseContract",
          "RevokeContract",
          "SequenceContract",
          "FloorContract",
          "SessionContract",
          "LeaseTimeStartContract",
          "SharedLockContract",
          "ShrinkContract",
          "SemaphoreContract",
          "SemaphoreCapacityContract",
          "LatchContract",
          "VirtualThreadsContract");

  /** The tests of those contracts that mostly wait, generate load, or check no safety rule. */
  private static final Set<String> OMITTED_TESTS =
      Set.of(
          "renewedSession_outlivesItsTtl",
          "unrenewedSession_expiresPermanently",
          "crashedSession_isRemovedFromTheStoreAfterItsTtl",
          "concurrentAcquirersAndRaisers_getStrictlyIncreasingTokens",
          "floor_survivesARestart",
          "raisesAboveEachGrant_doNotAccumulate",
          "everyReader_isNotifiedThatAWriterWaits",
          "queue_showsTheUnitsOfEachRequest",
          "holdersAndQueue_areShownWithTheirPermits",
          "cancelledWriter_unblocksTheReadersBehindIt",
          "deadWriterInTheQueue_doesNotStopTheReadersBehindIt",
          "cancelledLargeRequest_unblocksSmallOnes",
          "drain_doesNotOvertakeWaiters",
          "expiredLeaseTime_freesThePermits",
          "waiterOfADeadSession_isRemoved",
          "delete_withManyWaiters_emptiesTheQueue",
          "leaseTimeLongerThanTheSession_endsWithTheSession");

  @Override
  public FilterResult apply(TestDescriptor test) {
    boolean sampled = false;
    boolean inSample = false;
    for (TestDescriptor container : test.getAncestors()) {
      Optional<Class<?>> type = classOf(container);
      sampled |= type.filter(ContractSample::isSampled).isPresent();
      inSample |= type.map(Class::getSimpleName).filter(CONTRACTS::contains).isPresent();
    }
    return FilterResult.includedIf(
        !sampled || (inSample && !isOmitted(test)) || isSelectedByName());
  }

  private static boolean isOmitted(TestDescriptor test) {
    return test.getSource().orElse(null) instanceof MethodSource method
        && OMITTED_TESTS.contains(method.getMethodName());
  }

  private static boolean isSelectedByName() {
    return System.getProperty("test") != null || System.getProperty("tck.only") != null;
  }

  private static Optional<Class<?>> classOf(TestDescriptor container) {
    return container
        .getSource()
        .filter(ClassSource.class::isInstance)
        .map(source -> ((ClassSource) source).getJavaClass());
  }

  private static boolean isSampled(Class<?> suite) {
    SampledBelow sampled = suite.getAnnotation(SampledBelow.class);
    return sampled != null && Depth.current().compareTo(sampled.value()) < 0;
  }
}

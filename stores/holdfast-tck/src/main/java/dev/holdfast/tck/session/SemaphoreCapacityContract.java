package dev.holdfast.tck.session;

import static dev.holdfast.spi.PermitsAnswer.Outcome.ALREADY_SET;
import static dev.holdfast.spi.PermitsAnswer.Outcome.CHANGED;
import static dev.holdfast.spi.PermitsAnswer.Outcome.NOT_SET;
import static dev.holdfast.spi.PermitsAnswer.Outcome.OUT_OF_RANGE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.RequestAnswer.Granted;
import dev.holdfast.spi.RequestAnswer.NotSet;
import dev.holdfast.spi.RequestAnswer.Refused;
import dev.holdfast.spi.RequestAnswer.TooLarge;
import dev.holdfast.spi.RequestId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests setting, changing and deleting a semaphore's capacity through the store SPI. A {@code
 * Permits} value holds the capacity and the available permits. The number in a {@code
 * PermitsAnswer} is the capacity.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE, Capability.HANDOFF_MESSAGE})
final class SemaphoreCapacityContract {

  /**
   * A store may limit how many waiters it refuses in one operation. This number exceeds that limit,
   * so deleting the semaphore takes several operations.
   */
  private static final int MANY_WAITERS = 1_300;

  private final ContractFixture fixture;
  private final TestSession session;

  SemaphoreCapacityContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.session = newSession();
  }

  private TestSession newSession() {
    return fixture.session(ContractFixture.LONG_TTL, fixture.semaphore());
  }

  @AfterEach
  void deleteSemaphore() {
    session.changePermits(Action.DELETE, 0);
  }

  @Test
  void unsetSemaphore_answersNotSet() {
    assertThat(session.permits()).isEmpty();
    assertThat(session.request(1).firstAnswer()).isEqualTo(new NotSet());
    assertThat(session.requestNoWait(1).firstAnswer()).isEqualTo(new NotSet());
    assertThat(session.changePermits(Action.ADD, 1)).isEqualTo(new PermitsAnswer(NOT_SET, 0));
    assertThat(session.changePermits(Action.DELETE, 0)).isEqualTo(new PermitsAnswer(NOT_SET, 0));
    assertThat(session.inspect().capacity()).isZero();
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  void permits_areSetOnlyOnce_evenWhileAllAreHeld() {
    assertThat(session.changePermits(Action.SET, 3)).isEqualTo(new PermitsAnswer(CHANGED, 3));
    session.request(3).assertGranted();
    assertThat(newSession().changePermits(Action.SET, 7))
        .isEqualTo(new PermitsAnswer(ALREADY_SET, 3));
    assertThat(session.permits()).contains(new Permits(3, 0));
    assertThat(session.inspect().capacity()).isEqualTo(3);
  }

  @Test
  void lockWithTheSameName_isIndependent() {
    session.changePermits(Action.SET, 1);
    session.request(1).assertGranted();
    fixture.session().requestNoWait().assertGranted();
  }

  @Test
  void resentChange_isAppliedOnce() {
    RequestId id = new RequestId(fixture.name() + ".set");
    PermitsChange set = new PermitsChange(id, fixture.semaphore(), Action.SET, 3);
    assertThat(change(set)).isEqualTo(new PermitsAnswer(CHANGED, 3));
    assertThat(change(set)).isEqualTo(new PermitsAnswer(CHANGED, 3));
    RequestId addId = new RequestId(fixture.name() + ".add");
    PermitsChange add = new PermitsChange(addId, fixture.semaphore(), Action.ADD, 2);
    assertThat(change(add)).isEqualTo(new PermitsAnswer(CHANGED, 5));
    session.changePermits(Action.ADD, 1);
    assertThat(change(add)).isEqualTo(new PermitsAnswer(CHANGED, 6));
    assertThat(session.permits()).contains(new Permits(6, 6));
  }

  private PermitsAnswer change(PermitsChange change) {
    return TestSession.await(session.storeSession().changePermits(change));
  }

  @Test
  void permits_outliveTheSessionThatSetThem() {
    TestSession other = newSession();
    other.changePermits(Action.SET, 2);
    other.close();
    assertThat(session.permits()).contains(new Permits(2, 2));
  }

  @Test
  void changeOutOfRange_changesNothing() {
    session.changePermits(Action.SET, 2);
    assertThat(session.changePermits(Action.ADD, -3)).isEqualTo(new PermitsAnswer(OUT_OF_RANGE, 2));
    assertThat(session.changePermits(Action.ADD, Integer.MAX_VALUE))
        .isEqualTo(new PermitsAnswer(OUT_OF_RANGE, 2));
    assertThat(session.permits()).contains(new Permits(2, 2));
  }

  @Test
  void addedPermits_areGrantedToWaitersImmediately() {
    session.changePermits(Action.SET, 1);
    session.request(1).assertGranted();
    TestRequest first = newSession().request(1);
    TestRequest second = newSession().request(1);
    TestRequest third = newSession().request(1);
    assertThat(session.changePermits(Action.ADD, 2)).isEqualTo(new PermitsAnswer(CHANGED, 3));
    first.awaitGrant();
    second.awaitGrant();
    assertThat(third.resend()).isNotInstanceOf(Granted.class);
  }

  @Test
  void reducedCapacity_keepsHolders_andGrantsNothingUntilPermitsAreAvailable() {
    session.changePermits(Action.SET, 3);
    TestRequest two = session.request(2);
    TestRequest one = session.request(1);
    TestRequest waiter = newSession().request(1);
    assertThat(session.changePermits(Action.ADD, -2)).isEqualTo(new PermitsAnswer(CHANGED, 1));
    assertThat(session.permits()).contains(new Permits(1, -2));
    two.assertGrantedOnResend();
    one.release();
    assertThat(waiter.resend()).isNotInstanceOf(Granted.class);
    two.release();
    waiter.awaitGrant();
    assertThat(session.permits()).contains(new Permits(1, 0));
  }

  @Test
  void requestAboveTheCapacity_isRefusedImmediately() {
    session.changePermits(Action.SET, 3);
    assertThat(session.request(4).firstAnswer()).isEqualTo(new TooLarge(3));
    assertThat(session.requestNoWait(4).firstAnswer()).isEqualTo(new TooLarge(3));
    assertThat(session.inspect().queue()).isEmpty();
  }

  @Test
  void waiterAboveAReducedCapacity_isRefused_andTheNextIsServed() {
    session.changePermits(Action.SET, 3);
    TestRequest two = session.request(2);
    TestRequest large = newSession().request(3);
    TestRequest small = newSession().request(1);
    small.assertQueued();
    session.changePermits(Action.ADD, -1);
    assertThat(large.awaitRefusalAndResend()).isEqualTo(new TooLarge(2));
    two.release();
    small.awaitGrant();
    assertThat(session.inspect().queue()).isEmpty();
  }

  @Test
  void delete_refusesWaiters_andHoldersKeepTheirPermits() {
    session.changePermits(Action.SET, 2);
    TestRequest holder = session.request(2);
    TestRequest waiter = newSession().request(1);
    waiter.assertQueued();
    assertThat(session.changePermits(Action.DELETE, 0)).isEqualTo(new PermitsAnswer(CHANGED, 0));
    assertThat(waiter.awaitRefusalAndResend()).isEqualTo(new NotSet());
    assertThat(session.permits()).isEmpty();
    holder.assertGrantedOnResend();
    assertThat(session.changePermits(Action.SET, 1)).isEqualTo(new PermitsAnswer(CHANGED, 1));
    assertThat(session.requestNoWait(1).firstAnswer()).isEqualTo(new Refused());
    holder.release();
    session.requestNoWait(1).assertGranted();
  }

  @Test
  @Tag("slow")
  void delete_withManyWaiters_emptiesTheQueue() {
    session.changePermits(Action.SET, 1);
    TestRequest holder = session.request(1);
    TestSession waiters = newSession();
    for (int number = 0; number < MANY_WAITERS; number++) {
      waiters.request(1).assertQueued();
    }
    assertThat(session.changePermits(Action.DELETE, 0)).isEqualTo(new PermitsAnswer(CHANGED, 0));
    assertThat(session.inspect().queue()).isEmpty();
    holder.release();
  }
}

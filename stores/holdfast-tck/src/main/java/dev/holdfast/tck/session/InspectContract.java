package dev.holdfast.tck.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestRequest;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Inspecting a resource from another session. {@code party()} describes a holder or waiter: its
 * client, host, process, thread and note.
 */
@ExtendWith(ContractExtension.class)
final class InspectContract {

  private final ContractFixture fixture;

  InspectContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void freeLock_hasNoHolderAndNoQueue_andInspectingWritesNothing() {
    LockView view = fixture.session().inspect();
    assertThat(view.name()).isEqualTo(fixture.name());
    assertThat(view.holders()).isEmpty();
    assertThat(view.queue()).isEmpty();
    assertThat(fixture.store().leftovers()).isEmpty();
  }

  @Test
  @Needs(Capability.SESSIONS)
  void heldLock_showsItsHolderAndRemainingTime() {
    TestSession session = fixture.session(Duration.ofSeconds(10));
    TestRequest request = session.request();
    LockView view = fixture.session().inspect();
    assertThat(view.holders())
        .singleElement()
        .satisfies(holder -> {
          assertThat(holder.party().client()).isEqualTo("session-1");
          assertThat(holder.party().host()).isEqualTo("tck-host");
          assertThat(holder.party().pid()).isEqualTo(4711);
          assertThat(holder.party().thread()).isEqualTo(Thread.currentThread().getName());
          assertThat(holder.party().note()).isEqualTo("a note");
          assertThat(holder.fencingToken())
              .isEqualTo(Token.of(request.assertGranted().sequence(), 0));
          assertThat(holder.remaining())
              .isPositive()
              .isLessThanOrEqualTo(session.storeSession().ttl());
        });
  }

  @Test
  @Needs(Capability.QUEUE)
  void queue_isShownInOrder() {
    fixture.session().request().assertGranted();
    TestRequest first = fixture.session().request();
    TestRequest second = fixture.session().requestFair();
    LockView view = fixture.session().inspect();
    assertThat(view.queue())
        .extracting(LockView.Waiter::requestId)
        .containsExactly(first.id().value(), second.id().value());
    assertThat(view.queue())
        .extracting(LockView.Waiter::party)
        .extracting(Party::client)
        .containsExactly("session-2", "session-3");
  }

  @Test
  @Needs(Capability.END_SESSION)
  void deadHolder_isNotShown() {
    TestSession dead = fixture.session();
    dead.request().assertGranted();
    fixture.store().endSession(dead.storeSession().id());
    TestSession other = fixture.session();
    assertThat(other.inspect().holders()).isEmpty();
    other.request().assertGranted();
  }
}

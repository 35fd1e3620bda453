package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.holdfast.spi.SessionListener;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SessionEventDispatcherTest {

  private final List<String> calls = new ArrayList<>();
  private final SessionEventDispatcher events = new SessionEventDispatcher(recorder());

  private SessionListener recorder() {
    return (SessionListener)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SessionListener.class},
            (proxy, method, arguments) -> {
              calls.add(method.getName());
              return List.of();
            });
  }

  @Test
  void expiry_deliversQueuedEvents_thenCallsOnGoneOnce() {
    events.execute(() -> {
      events.onDetached();
      events.expire(() -> calls.add("cleanup"));
      events.expire(() -> calls.add("second cleanup"));
      events.onMissing(Set.of());
    });
    events.execute(() -> events.deliverNow(SessionListener::onDetached));

    assertThat(calls).containsExactly("cleanup", "onDetached", "onGone");
    assertThat(events.close()).isFalse();
  }

  @Test
  void close_dropsQueuedEvents_butStillRunsTasks() {
    events.execute(() -> {
      events.onDetached();
      calls.add("closed " + events.close());
    });
    events.onGone();

    assertThat(events.trackedRequestsInOrder()).isCompletedWithValue(List.of());
    assertThat(events.hasEnded()).isTrue();
    assertThat(calls).containsExactly("closed true");
  }

  @Test
  void deliverNow_precedesQueuedEvents() {
    events.execute(() -> {
      events.onDetached();
      events.deliverNow(listener -> listener.onAttached(0, false, Set.of()));
    });

    assertThat(calls).containsExactly("onAttached", "onDetached");
  }

  @Test
  void failingCleanup_stillCallsOnGone() {
    assertThatIllegalStateException()
        .isThrownBy(() ->
            events.expire(() -> {
              throw new IllegalStateException();
            }));

    assertThat(calls).containsExactly("onGone");
  }

  @Test
  void everyEventIsForwarded_includingDefaultMethods() {
    assertThat(ForwardingSessionListener.class.getMethods())
        .noneMatch(method -> method.getDeclaringClass() == SessionListener.class);
  }
}

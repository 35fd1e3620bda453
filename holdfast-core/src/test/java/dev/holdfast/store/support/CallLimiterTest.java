package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CallLimiterTest {
  private final CallLimiter limiter = new CallLimiter(2);
  private final List<CompletableFuture<String>> sent = new ArrayList<>();

  private CompletableFuture<String> send() {
    CompletableFuture<String> reply = new CompletableFuture<>();
    sent.add(reply);
    return reply;
  }

  @Test
  void successOrFailureOfACall_startsTheNextCall() {
    List<CompletableFuture<String>> results =
        IntStream.range(0, 5).mapToObj(i -> limiter.submit(this::send)).toList();
    assertThat(sent).hasSize(2);
    sent.get(1).complete("second");
    sent.get(0).completeExceptionally(new IllegalStateException());
    assertThat(sent).hasSize(4);
    sent.get(2).complete("third");
    assertThat(results.get(0)).isCompletedExceptionally();
    assertThat(results.get(2)).isCompletedWithValue("third");
  }

  @Test
  void waitingCall_isReplacedInPlaceOrCancelled_byItsKey() {
    List<String> started = new ArrayList<>();
    var unusedFirst = limiter.submit(this::send);
    var unusedSecond = limiter.submit(this::send);
    for (String name : List.of("a1", "b1", "c1", "a2")) {
      limiter.submit(name.charAt(0), () -> CompletableFuture.completedFuture(started.add(name)));
    }
    limiter.cancel('b');
    sent.get(0).complete("done");
    assertThat(started).containsExactly("a2", "c1");
  }

  @Test
  void backlogOfCallsThatThrow_drainsWithoutRecursion() {
    List<CompletableFuture<String>> results = new ArrayList<>();
    results.add(limiter.submit(this::send));
    results.add(limiter.submit(this::send));
    for (int i = 0; i < 20_000; i++) {
      results.add(limiter.submit(() -> sent.get(2)));
    }
    sent.forEach(reply -> reply.complete("done"));
    assertThat(results).allMatch(CompletableFuture::isDone);
    assertThat(limiter.submit(this::send)).isNotDone();
    assertThat(sent).hasSize(3);
  }
}

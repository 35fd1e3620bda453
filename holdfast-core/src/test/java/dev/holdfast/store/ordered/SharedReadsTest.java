package dev.holdfast.store.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedReadsTest {
  private final SharedReads<String, Integer> reads = new SharedReads<>();
  private final List<CompletableFuture<Integer>> sent = new ArrayList<>();

  private CompletableFuture<Integer> read(String key) {
    return reads.read(
        key,
        () -> {
          CompletableFuture<Integer> reply = new CompletableFuture<>();
          sent.add(reply);
          return reply;
        });
  }

  @Test
  void laterCallers_shareNextRead() {
    CompletableFuture<Integer> first = read("a");
    List<CompletableFuture<Integer>> later = List.of(read("a"), read("a"));
    assertThat(sent).hasSize(1);
    sent.get(0).complete(1);
    assertThat(first).isCompletedWithValue(1);
    assertThat(later).noneMatch(CompletableFuture::isDone);
    sent.get(1).complete(2);
    assertThat(later).allMatch(result -> result.join() == 2);
    assertThat(sent).hasSize(2);
  }

  @Test
  void failure_reachesAllCallersOfItsKey_andTheNextReadStartsAtOnce() {
    List<CompletableFuture<Integer>> callers = List.of(read("a"), read("a"));
    CompletableFuture<Integer> other = read("b");
    sent.get(0).completeExceptionally(new IllegalStateException());
    assertThat(callers).allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(other).isNotDone();
    assertThat(read("a")).isNotDone();
    assertThat(sent).hasSize(3);
  }
}

package dev.holdfast.tck.arena;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;

/** Compares the threads of the library, and so its timers, with those at the beginning. */
final class ThreadsCheck {

  /** How the library's threads, and those of the drivers that it uses, are named. */
  private static final List<String> PREFIXES = List.of("holdfast", "lettuce", "nioEventLoop");

  private Set<Thread> atTheBeginning = Set.of();

  private static List<Thread> running() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> PREFIXES.stream().anyMatch(thread.getName()::startsWith))
        .toList();
  }

  void reset() {
    atTheBeginning = Set.copyOf(running());
  }

  List<Thread> startedSinceReset() {
    return running().stream().filter(thread -> !atTheBeginning.contains(thread)).toList();
  }

  static void awaitGone(List<Thread> threads) {
    Patience.await("the threads of closed clients to end")
        .untilAsserted(() -> assertThat(threads).noneMatch(Thread::isAlive));
  }
}

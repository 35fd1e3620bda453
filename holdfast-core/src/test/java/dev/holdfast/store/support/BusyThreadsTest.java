package dev.holdfast.store.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BusyThreadsTest {

  private final ClientThreads threads = new ClientThreads();
  private final BusyThreads probe = new BusyThreads(threads);
  private volatile boolean stopped;

  @AfterEach
  void stop() {
    stopped = true;
  }

  private void compute() {
    while (!stopped) {
      Thread.onSpinWait();
    }
  }

  @Test
  void computing_counts_onlyOnAThreadOfTheClient() {
    Thread thread = new Thread(this::compute);
    thread.start();
    assertThat(probe.isBusy(thread)).isFalse();

    threads.add(thread);
    await().until(() -> probe.isBusy(null));
  }

  @Test
  void computingInACallback_doesNotCount() {
    Thread thread = threads.add(new Thread(this::compute, "holdfast-callback-orders-1"));
    thread.start();

    await().until(() -> Arrays.toString(thread.getStackTrace()).contains(".compute("));
    await().until(() -> !probe.isBusy(null));
  }

  @Test
  void waitingForASocket_doesNotCount() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread thread = threads.add(new Thread(() -> accept(socket)));
      thread.start();

      await().until(() -> isInNativeAccept(thread.getStackTrace()));
      assertThat(probe.isBusy(null)).isFalse();
    }
  }

  private static boolean isInNativeAccept(StackTraceElement[] stack) {
    return stack.length > 0
        && stack[0].isNativeMethod()
        && stack[0].getMethodName().equals("accept");
  }

  private static void accept(ServerSocket socket) {
    try {
      socket.accept().close();
    } catch (IOException closed) {
      // The test is over.
    }
  }
}

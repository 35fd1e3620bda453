package dev.holdfast.guard.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order of a write's steps: lock, compare the token, store it, replace the content, unlock. */
class FileGuardOrderTest {

  private static final long TOKEN = 33;
  private static final byte[] LATE = "late".getBytes(StandardCharsets.UTF_8);

  @TempDir Path folder;
  private Path file;
  private Path fenceFile;
  private Path lockFile;
  private FileGuard guard;

  enum Operation {
    WRITE,
    UPDATE,
    READ
  }

  /** Holds a shared lock on a file, which must be enough to keep a writer out. */
  public static final class LockHolderMain {
    private LockHolderMain() {}

    public static void main(String[] args) throws IOException {
      try (FileChannel channel = FileChannel.open(Path.of(args[0]))) {
        channel.lock(0, Long.MAX_VALUE, true);
        System.out.println("locked");
        System.in.readAllBytes();
      }
    }
  }

  @BeforeEach
  void writeOnce() throws IOException {
    file = folder.toRealPath().resolve("report");
    fenceFile = file.resolveSibling("report.fence");
    lockFile = file.resolveSibling("report.fence.lock");
    guard = FileGuard.of(file);
    guard.update(TOKEN, FileGuardTest::increment);
  }

  private void run(Operation operation, long token) throws IOException {
    switch (operation) {
      case WRITE -> guard.write(token, LATE);
      case UPDATE -> guard.update(token, FileGuardTest::increment);
      case READ -> guard.read(token);
    }
  }

  /** Starts the operation, and leaves a rival's token and the content 7 while it is waiting. */
  private Future<Void> overtake(
      Operation operation, long token, long rivalToken, Predicate<Thread> waits)
      throws IOException {
    FutureTask<Void> task =
        new FutureTask<>(() -> {
          run(operation, token);
          return null;
        });
    Thread thread = new Thread(task);
    thread.start();
    Site.poll().until(() -> task.isDone() || waits.test(thread));
    Files.writeString(fenceFile, rivalToken + "\n");
    Files.writeString(file, "7");
    return task;
  }

  private Future<Void> overtakeInThisJvm(Operation operation, long token, long rivalToken)
      throws IOException {
    return ExclusiveAccess.runLocked(
        lockFile,
        () -> overtake(operation, token, rivalToken, it -> it.getState() == Thread.State.WAITING));
  }

  /** A thread that waits for a file lock counts as runnable. */
  private static boolean isLockingAFile(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(
            it -> it.getClassName().contains("FileChannel") && it.getMethodName().equals("lock"));
  }

  @ParameterizedTest
  @EnumSource
  void tokenThatBecomesStaleWhileItWaitsForAThread_isRejected(Operation operation)
      throws IOException {
    Future<Void> waiter = overtakeInThisJvm(operation, TOKEN + 1, TOKEN + 2);

    assertThatThrownBy(waiter::get).hasCauseInstanceOf(StaleTokenException.class);
    assertThat(file).hasContent("7");
    assertThat(guard.acceptedToken()).hasValue(TOKEN + 2);
  }

  @Test
  void tokenThatBecomesStaleWhileItWaitsForAProcess_isRejected() throws IOException {
    try (LineProcess rival = ChildJvm.of(LockHolderMain.class, lockFile.toString()).start()) {
      rival.await("locked", Duration.ofMinutes(1));
      Future<Void> waiter =
          overtake(Operation.WRITE, TOKEN, TOKEN + 1, FileGuardOrderTest::isLockingAFile);
      rival.kill();

      assertThatThrownBy(waiter::get).hasCauseInstanceOf(StaleTokenException.class);
    }
    assertThat(file).hasContent("7");
  }

  @Test
  void updateThatHasWaited_readsWhatItsPredecessorWrote() throws Exception {
    overtakeInThisJvm(Operation.UPDATE, TOKEN + 1, TOKEN).get();

    assertThat(file).hasContent("8");
  }

  @Test
  void contentChanges_underTheFileLock_afterTheTokenIsStored() throws IOException {
    try (FileChannel other = FileChannel.open(lockFile, StandardOpenOption.WRITE)) {
      guard.update(
          TOKEN + 1,
          content -> {
            assertThatThrownBy(other::tryLock).isInstanceOf(OverlappingFileLockException.class);
            assertThat(fenceFile).hasContent(Long.toString(TOKEN + 1));
            return LATE;
          });
    }
    assertThat(file).hasBinaryContent(LATE);
  }

  @ParameterizedTest
  @EnumSource
  void tokenThatCannotBeStored_failsTheOperation(Operation operation) throws IOException {
    Files.createDirectories(folder.resolve(".report.fence.holdfast-new/in the way"));

    assertThatThrownBy(() -> run(operation, TOKEN + 1)).isInstanceOf(IOException.class);
    assertThat(file).hasContent("1");
    assertThat(guard.acceptedToken()).hasValue(TOKEN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "not ASCII: \u00e9"})
  void unreadableToken_doesNotCountAsMissing(String text) throws IOException {
    Files.writeString(fenceFile, text);

    assertThatThrownBy(() -> guard.write(TOKEN - 1, LATE)).isInstanceOf(IOException.class);
    assertThat(file).hasContent("1");
  }

  /** Only a power failure would show a missing flush, so this observes the JDK's flush events. */
  @Test
  void tokenAndItsRename_reachTheDiskBeforeTheContent() throws IOException {
    Path events = folder.resolve("flushes.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      guard.write(TOKEN + 1, LATE);
      recording.stop();
      recording.dump(events);
    }

    Path directory = folder.toRealPath();
    assertThat(
            RecordingFile.readAllEvents(events).stream()
                // A recording also has the events of any lock client in this JVM.
                .filter(it -> it.getEventType().getName().equals("jdk.FileForce"))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(it -> Path.of(String.valueOf(it.getString("path")))))
        .containsSubsequence(
            directory.resolve(".report.fence.holdfast-new"),
            directory,
            directory.resolve(".report.holdfast-new"),
            directory);
  }
}

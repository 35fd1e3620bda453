package dev.holdfast.guard.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.guard.StaleTokenException;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileGuardTest {

  private static final long TOKEN = 1_849_201_939_281_920_001L;

  @TempDir Path folder;
  private Path file;
  private FileGuard guard;

  @BeforeEach
  void createGuard() throws IOException {
    file = folder.resolve("report");
    guard = FileGuard.of(file);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void write_acceptsHigherOrEqualToken_rejectsLowerToken() throws IOException {
    assertThat(guard.acceptedToken()).isEmpty();
    guard.write(TOKEN, bytes("first"));
    guard.write(TOKEN, bytes("again"));
    guard.write(TOKEN + 1, bytes("by the next"));

    assertThatThrownBy(() -> guard.write(TOKEN, bytes("late")))
        .isInstanceOfSatisfying(
            StaleTokenException.class,
            refusal -> {
              assertThat(refusal.token()).isEqualTo(TOKEN);
              assertThat(refusal.acceptedToken()).isEqualTo(TOKEN + 1);
            })
        .hasMessageContaining("report");
    assertThat(file).hasContent("by the next");
    assertThat(guard.acceptedToken()).hasValue(TOKEN + 1);
  }

  @Test
  void write_leavesOnlyContentFenceAndLockFiles() throws IOException {
    guard.write(TOKEN, bytes("x"));
    try (Stream<Path> files = Files.list(folder)) {
      assertThat(files.map(path -> path.getFileName().toString()))
          .containsExactlyInAnyOrder("report", "report.fence", "report.fence.lock");
    }
    assertThat(folder.resolve("report.fence")).hasContent(TOKEN + "\n");
  }

  @Test
  void read_withHigherToken_rejectsLowerTokensAfterwards() throws IOException {
    assertThat(guard.read(TOKEN)).isEmpty();
    guard.write(TOKEN, bytes("x"));
    assertThat(guard.read(TOKEN + 1)).hasValueSatisfying(x -> assertThat(x).isEqualTo(bytes("x")));

    assertThatThrownBy(() -> guard.write(TOKEN, bytes("late")))
        .isInstanceOf(StaleTokenException.class);
    assertThatThrownBy(() -> guard.read(TOKEN)).isInstanceOf(StaleTokenException.class);
  }

  /** The only intermediate state that a crash can expose is a new token with the old content. */
  @Test
  void crashBetweenTokenAndContent_isHarmless() throws IOException {
    guard.write(TOKEN, bytes("old"));
    guard.read(TOKEN + 1);
    Files.write(folder.resolve(".report.holdfast-new"), bytes("half of wh"));
    Files.write(folder.resolve(".report.fence.holdfast-new"), bytes("18"));

    assertThat(file).hasContent("old");
    assertThatThrownBy(() -> guard.write(TOKEN, bytes("late")))
        .isInstanceOf(StaleTokenException.class);
    guard.write(TOKEN + 1, bytes("new"));
    assertThat(file).hasContent("new");
    assertThat(folder.resolve(".report.holdfast-new")).doesNotExist();
  }

  @Test
  void failedUpdate_keepsTheContent_andReleasesTheLock() throws IOException {
    guard.write(TOKEN, bytes("old"));
    assertThatThrownBy(() ->
            guard.update(
                TOKEN,
                content -> {
                  throw new IllegalStateException("no");
                }))
        .isInstanceOf(IllegalStateException.class);
    assertThat(file).hasContent("old");
    guard.update(TOKEN, content -> bytes(new String(content, StandardCharsets.UTF_8) + "er"));
    assertThat(file).hasContent("older");
  }

  @Test
  void updatesFromManyThreadsAndInstances_areSerialized() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      List<Future<Void>> futures = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        futures.add(
            threads.submit(() -> {
              for (int n = 0; n < 25; n++) {
                FileGuard.of(file).update(TOKEN, FileGuardTest::increment);
              }
              return null;
            }));
      }
      for (Future<Void> one : futures) {
        one.get(60, TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(file).hasContent("100");
  }

  static byte[] increment(byte[] number) {
    String text = new String(number, StandardCharsets.UTF_8);
    return bytes(Integer.toString((text.isEmpty() ? 0 : Integer.parseInt(text)) + 1));
  }

  @Test
  void interruptWhileWaitingForAnotherWriter_throws_andKeepsTheInterruptFlag() throws Exception {
    CountDownLatch updateStarted = new CountDownLatch(1);
    CountDownLatch end = new CountDownLatch(1);
    ExecutorService other = Executors.newSingleThreadExecutor();
    try {
      Future<Void> first =
          other.submit(() -> {
            guard.update(
                TOKEN,
                content -> {
                  updateStarted.countDown();
                  awaitOrFail(end);
                  return content;
                });
            return null;
          });
      assertThat(updateStarted.await(10, TimeUnit.SECONDS)).isTrue();
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> guard.write(TOKEN, bytes("x"))).isInstanceOf(IOException.class);
      assertThat(Thread.interrupted()).isTrue();
      end.countDown();
      first.get(10, TimeUnit.SECONDS);
      guard.write(TOKEN, bytes("after"));
      assertThat(file).hasContent("after");
    } finally {
      other.shutdownNow();
    }
  }

  private static void awaitOrFail(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void linkAndTarget_shareAGuard_andPermissionsAreKept() throws IOException {
    Files.write(file, bytes("old"));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    Path link = Files.createSymbolicLink(folder.resolve("link"), file);

    FileGuard.of(link).write(TOKEN, bytes("new"));

    assertThat(FileGuard.of(file).acceptedToken()).hasValue(TOKEN);
    assertThat(file).hasContent("new");
    assertThat(Files.isSymbolicLink(link)).isTrue();
    assertThat(Files.getPosixFilePermissions(file))
        .isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
  }

  @Test
  void danglingLink_sharesTheGuardOfItsTarget() throws IOException {
    Path data = Files.createDirectory(folder.resolve("data"));
    Path current = Files.createSymbolicLink(folder.resolve("current"), Path.of("to-data/report"));
    Files.createSymbolicLink(folder.resolve("to-data"), Path.of("data"));
    FileGuard guardViaLink = FileGuard.of(current);

    FileGuard.of(data.resolve("report")).write(TOKEN + 1, bytes("new"));

    assertThatThrownBy(() -> guardViaLink.write(TOKEN, bytes("late")))
        .isInstanceOf(StaleTokenException.class);
    assertThat(current).isSymbolicLink().hasContent("new");
    Files.createSymbolicLink(folder.resolve("ring"), Path.of("ring"));
    assertThatThrownBy(() -> FileGuard.of(folder.resolve("ring")))
        .isInstanceOf(FileSystemLoopException.class);
  }

  /** The operating system follows the link before it resolves "..". */
  @Test
  void dotDotAfterALink_resolvesLikeTheOperatingSystem() throws IOException {
    Files.createDirectories(folder.resolve("other/deep"));
    Files.createSymbolicLink(folder.resolve("link"), Path.of("other/deep"));
    FileGuard.of(folder.resolve("link/../new")).write(TOKEN, bytes("x"));
    assertThat(folder.resolve("other/new")).hasContent("x");
  }

  @Test
  void ownerOnlyFile_hasAnOwnerOnlyTempFileDuringWrites() throws Exception {
    Files.write(file, bytes("old"));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    Path temp = folder.resolve(".report.holdfast-new");
    Set<String> observedPermissions = ConcurrentHashMap.newKeySet();
    AtomicBoolean end = new AtomicBoolean();
    Thread watcher =
        new Thread(() -> {
          while (!end.get()) {
            try {
              if (Files.size(temp) > 0) {
                observedPermissions.add(
                    PosixFilePermissions.toString(Files.getPosixFilePermissions(temp)));
              }
            } catch (IOException missing) {
              Thread.onSpinWait();
            }
          }
        });
    watcher.start();
    try {
      while (observedPermissions.isEmpty()) {
        guard.write(TOKEN, new byte[2_000_000]);
      }
    } finally {
      end.set(true);
      watcher.join();
    }
    assertThat(observedPermissions).containsExactly("rw-------");
  }

  @Test
  void failedWrite_leavesNoTempFile() throws IOException {
    Files.createDirectories(file.resolve("now a folder"));
    assertThatThrownBy(() -> guard.write(TOKEN, bytes("x"))).isInstanceOf(IOException.class);
    assertThat(folder.resolve(".report.holdfast-new")).doesNotExist();

    Files.write(folder.resolve(".report.holdfast-new"), bytes("of a writer that was killed"));
    assertThatThrownBy(() -> guard.read(TOKEN + 1)).isInstanceOf(IOException.class);
    assertThat(folder.resolve(".report.holdfast-new")).doesNotExist();
  }

  /** Simulates two web applications that each bundle the library. */
  @Test
  void writesFromTwoClassLoaders_areSerialized() throws Exception {
    URL[] classes = {
      FileGuard.class.getProtectionDomain().getCodeSource().getLocation(),
      HoldfastException.class.getProtectionDomain().getCodeSource().getLocation()
    };
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (URLClassLoader one = new URLClassLoader(classes, null);
        URLClassLoader other = new URLClassLoader(classes, null)) {
      List<Future<Void>> futures = new ArrayList<>();
      for (ClassLoader loader : List.of(one, other)) {
        Class<?> type = loader.loadClass(FileGuard.class.getName());
        Object loadedGuard = type.getMethod("of", Path.class).invoke(null, file);
        Method update = type.getMethod("update", long.class, UnaryOperator.class);
        UnaryOperator<byte[]> increment = FileGuardTest::increment;
        futures.add(
            threads.submit(() -> {
              for (int n = 0; n < 50; n++) {
                update.invoke(loadedGuard, TOKEN, increment);
              }
              return null;
            }));
      }
      for (Future<Void> future : futures) {
        future.get(60, TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(file).hasContent("100");
  }

  @Test
  void corruptFenceFile_failsTheWrite() throws IOException {
    Files.write(folder.resolve("report.fence"), bytes("not a token"));
    assertThatThrownBy(() -> guard.write(TOKEN, bytes("x")))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("report.fence is corrupt");
    assertThat(file).doesNotExist();
  }

  @Test
  @SuppressWarnings("NullAway") // Users' code may not be checked for nullness.
  void invalidArguments_areRefused() throws IOException {
    assertThatThrownBy(() -> guard.write(TOKEN, null)).isInstanceOf(NullPointerException.class);
    assertThat(guard.acceptedToken()).isEmpty();
    for (String notAFile : List.of("", "/", "/dev/null")) {
      assertThatThrownBy(() -> FileGuard.of(folder.resolve(notAFile)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("Not a regular file");
    }
    Files.write(folder.resolve("file"), bytes("x"));
    assertThatThrownBy(() -> FileGuard.of(folder.resolve("file/report")))
        .isInstanceOf(NotDirectoryException.class);
    assertThatThrownBy(() -> guard.write(0, bytes("x")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> FileGuard.of(folder.resolve("nowhere/report")))
        .isInstanceOf(IOException.class);
  }
}

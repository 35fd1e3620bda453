package dev.holdfast.cli.posix;

import com.sun.jna.Function;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The C library, called through JNA. Constants are those of x86-64 and arm64. Thread-safe. */
final class Libc {

  private static final int EINTR = 4;
  private static final long SIG_IGN = 1;

  private final NativeLibrary library = NativeLibrary.getProcess();

  private Libc() {}

  static Libc load() throws IOException {
    if (!System.getProperty("os.name").equals("Linux")
        || !Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"))) {
      throw new IOException("this is not Linux on x86-64 or arm64");
    }
    Path directory = executableDirectory();
    System.setProperty("jna.tmpdir", directory.toString());
    System.setProperty("jna.platform.library.path", ""); // Otherwise JNA runs ldconfig.
    try {
      return new Libc();
    } catch (LinkageError e) {
      throw new IOException(e.toString(), e);
    } finally {
      directory.toFile().delete(); // JNA has deleted its library after loading it.
    }
  }

  /** A private directory for JNA to unpack its library into; /tmp may be read-only or noexec. */
  private static Path executableDirectory() throws IOException {
    List<String> candidates = new ArrayList<>(List.of("/tmp", "/dev/shm"));
    for (String name : List.of("HOME", "HOLDFAST_STATE_DIR", "XDG_RUNTIME_DIR")) {
      candidates.add(System.getenv().getOrDefault(name, ""));
    }
    candidates.add(0, System.getenv().getOrDefault("TMPDIR", ""));
    candidates.removeIf(candidate -> !candidate.startsWith("/"));
    for (String candidate : candidates) {
      try {
        Path directory = Files.createTempDirectory(Path.of(candidate), "holdfast-");
        Path probe = Files.createFile(directory.resolve("probe"));
        boolean usable = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
        Files.delete(probe);
        if (usable) {
          return directory;
        }
        Files.delete(directory);
      } catch (IOException | InvalidPathException unusable) {
        // Try the next one.
      }
    }
    throw new IOException("set TMPDIR to a writable directory that is not mounted noexec");
  }

  Function function(String name) {
    return library.getFunction(name);
  }

  /** Calls a function that returns an integer, and retries if a signal interrupts it. */
  int call(String name, Object... arguments) {
    int result;
    do {
      result = function(name).invokeInt(arguments);
    } while (result == -1 && Native.getLastError() == EINTR);
    return result;
  }

  /** Like {@link #call}, but throws if the function reports failure with -1 and {@code errno}. */
  int callChecked(String name, Object... arguments) throws IOException {
    int result = call(name, arguments);
    if (result == -1) {
      throw failure(Native.getLastError());
    }
    return result;
  }

  IOException failure(int errno) {
    return new IOException(function("strerror").invokeString(new Object[] {errno}, false));
  }

  /** The read end and the write end of a new pipe. */
  int[] pipe() throws IOException {
    int[] ends = new int[2];
    callChecked("pipe", (Object) ends);
    return ends;
  }

  void ignore(int signal) {
    call("signal", signal, new Pointer(SIG_IGN));
  }
}

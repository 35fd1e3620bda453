package dev.holdfast.engine;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Finds this machine's name for display, even if the name does not resolve. */
final class HostName {

  private static final Path KERNEL_HOSTNAME_FILE = Path.of("/proc/sys/kernel/hostname");

  private HostName() {}

  /** The name, or an empty string if no source has one. */
  static String local() {
    return fromResolver()
        .orElseGet(() -> fromKernelOrEnvironment(KERNEL_HOSTNAME_FILE, System.getenv()));
  }

  /**
   * Prefers the kernel's host name, because an environment variable may be inherited from another
   * machine.
   */
  static String fromKernelOrEnvironment(Path kernelFile, Map<String, String> environment) {
    return read(kernelFile)
        .or(() -> nonBlank(environment.getOrDefault("COMPUTERNAME", "")))
        .or(() -> nonBlank(environment.getOrDefault("HOSTNAME", "")))
        .orElse("");
  }

  private static Optional<String> fromResolver() {
    try {
      return nonBlank(InetAddress.getLocalHost().getHostName());
    } catch (IOException unresolved) {
      return Optional.empty();
    }
  }

  private static Optional<String> read(Path file) {
    try {
      return nonBlank(Files.readString(file));
    } catch (IOException notLinux) {
      return Optional.empty();
    }
  }

  private static Optional<String> nonBlank(String text) {
    return Optional.of(text.strip()).filter(name -> !name.isEmpty());
  }
}

package dev.holdfast.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class HostNameTest {

  @TempDir Path folder;

  @Test
  @EnabledOnOs(OS.LINUX)
  void unresolvableHostName_isStillShownForHolder() throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost\n");
    Path output = folder.resolve("shown");
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                classPath(),
                PrintHost.class.getName())
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(child.waitFor(60, TimeUnit.SECONDS)).isTrue();
    } finally {
      child.destroyForcibly();
    }

    assertThat(output).hasContent(Files.readString(Path.of("/proc/sys/kernel/hostname")).strip());
  }

  /**
   * Builds the child JVM's class path. Maven runs the tests on the module path, so {@code
   * java.class.path} alone lacks the main and test classes.
   */
  private static String classPath() {
    return String.join(
        File.pathSeparator,
        "target/test-classes",
        System.getProperty("java.class.path"),
        System.getProperty("jdk.module.path", "target/classes"));
  }

  @Test
  void kernelHostName_takesPrecedenceOverEnvironment() throws IOException {
    Path kernel = Files.writeString(folder.resolve("hostname"), "pod-7\n");

    assertThat(HostName.fromKernelOrEnvironment(kernel, Map.of("HOSTNAME", "builder")))
        .isEqualTo("pod-7");
  }

  @Test
  void noKernelFile_fallsBackToEnvironment() {
    Path absent = folder.resolve("absent");

    assertThat(HostName.fromKernelOrEnvironment(absent, Map.of("COMPUTERNAME", "DESK")))
        .isEqualTo("DESK");
    assertThat(HostName.fromKernelOrEnvironment(absent, Map.of("HOSTNAME", "laptop")))
        .isEqualTo("laptop");
    assertThat(HostName.fromKernelOrEnvironment(absent, Map.of())).isEmpty();
  }

  static final class PrintHost {
    private PrintHost() {}

    public static void main(String[] arguments) throws InterruptedException {
      try (LockClient client = LockClient.connect("memory:");
          Lease lease = client.lock("a").acquire()) {
        System.out.println(client.lock(lease.name()).inspect().holders().get(0).party().host());
      }
    }
  }
}

package dev.holdfast.cli.posix;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * A child process started with {@link ProcessBuilder}, for systems where {@link Libc} is
 * unavailable. It inherits only the standard streams.
 */
record JavaChild(Process process) implements Child {

  static Child start(List<String> argv, Map<String, String> environment) throws IOException {
    for (String arg : argv) {
      Caller.requireText(arg);
    }
    ProcessBuilder builder = new ProcessBuilder(argv).inheritIO();
    // Unmodified entries keep their original bytes, regardless of encoding.
    Map<String, String> inherited = builder.environment();
    inherited
        .entrySet()
        .removeIf(entry -> !entry.getValue().equals(environment.get(entry.getKey())));
    environment.forEach(inherited::putIfAbsent);
    return new JavaChild(builder.start());
  }

  @Override
  public long pid() {
    return process.pid();
  }

  @Override
  public boolean isAlive() {
    return process.isAlive();
  }

  @Override
  public void signal(Signal signal) {
    if (signal == Signal.TERM) {
      process.destroy();
    } else if (signal == Signal.KILL) {
      process.destroyForcibly();
    } else if (process.isAlive()) {
      try {
        new ProcessBuilder("/bin/sh", "-c", "kill -s " + signal + " " + pid())
            .redirectError(ProcessBuilder.Redirect.DISCARD) // The process may have ended meanwhile.
            .start();
      } catch (IOException e) {
        System.getLogger(JavaChild.class.getName())
            .log(System.Logger.Level.WARNING, "cannot forward signal " + signal, e);
      }
    }
  }

  @Override
  public int waitFor() throws InterruptedException {
    return process.waitFor();
  }
}

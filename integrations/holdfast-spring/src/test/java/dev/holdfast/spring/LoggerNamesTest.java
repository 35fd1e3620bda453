package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Applications configure loggers by name, so a class that is moved or renamed keeps its logger. The
 * test reads the sources, because some loggers are created only when they log.
 */
class LoggerNamesTest {

  private static final Path SOURCES =
      ProjectFiles.path("integrations/holdfast-spring/src/main/java/dev/holdfast/spring");

  private static final Pattern NAMED_AFTER_CLASS =
      Pattern.compile("getLogger\\(\\s*(\\w+)\\.class\\.getName\\(\\)");
  private static final Pattern LITERAL =
      Pattern.compile("getLogger\\(\\s*\"dev\\.holdfast\\.spring\\.([\\w.]+)\"");
  private static final Pattern WARNING = Pattern.compile("new Rule\\(\"([\\w.]+)\",");

  @Test
  void loggers_keepTheirNames() throws IOException {
    assertThat(loggerNames())
        .containsExactlyInAnyOrder(
            "boot.LockTables",
            "boot.LocksEndpoint",
            "boot.Presence",
            "boot.RedisClientAutoConfiguration",
            "boot.RedissonCheck",
            "boot.RedissonNameMapper",
            "boot.RedissonServer",
            "boot.ReloadingTls",
            "boot.SqlStore",
            "boot.StoreReport",
            "boot.SuspectValues",
            "boot.UnknownProperties",
            "fence.BoundConnection",
            "fence.FencedTransaction",
            "fence.Fencing",
            "fence.StartupProbe",
            "held.ExplicitHolds",
            "intercept.BusyLocks",
            "intercept.DeferredWork",
            "intercept.GuardedCalls",
            "intercept.KeptLocks",
            "intercept.LifeCycle",
            "intercept.LockName",
            "intercept.LockedChecks",
            "intercept.OpenTransactions",
            "intercept.RetryOrder",
            "intercept.Semaphores",
            "jpa.PersistenceContexts",
            "reactive.CallersTransaction",
            "reactive.ConnectionFactoryPostProcessor",
            "reactive.RequestCancellation",
            "reactive.TrackedConnection");
  }

  /** The names within {@code dev.holdfast.spring}. */
  private static Set<String> loggerNames() throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.walk(SOURCES)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String source = Files.readString(file);
        for (Matcher match = NAMED_AFTER_CLASS.matcher(source); match.find(); ) {
          Path owner = SOURCES.relativize(file.resolveSibling(match.group(1)));
          names.add(owner.toString().replace('/', '.'));
        }
        Pattern literal = file.endsWith("Warning.java") ? WARNING : LITERAL;
        literal.matcher(source).results().forEach(match -> names.add(match.group(1)));
      }
    }
    return names;
  }
}

package dev.holdfast.redis.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.Release;
import dev.holdfast.testing.process.LineProcess;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The scripts of release 0.6, read from git history and linked like today's. They ignore the
 * arguments that were added since, so today's client can run them to follow that release's rules.
 */
final class ReleasedScripts extends URLClassLoader {

  private static final String RESOURCES =
      Release.V0_6.commit() + ":stores/holdfast-redis/src/main/resources/";

  private static final ClassLoader LOADER = new ReleasedScripts();
  private static final Map<Script, String> TEXTS = new ConcurrentHashMap<>();

  private ReleasedScripts() {
    super(
        new URL[] {ScriptRunner.class.getProtectionDomain().getCodeSource().getLocation()},
        ClassLoader.getPlatformClassLoader());
  }

  /** Skips the running test in a clone that lacks the release. */
  static void assumeAvailable() {
    try (LineProcess git = show("")) {
      Prerequisites.assume(
          git.awaitExit(Duration.ofMinutes(1)) == 0, "no git history of release 0.6");
    }
  }

  static String textOf(Script script) {
    return TEXTS.computeIfAbsent(script, ReleasedScripts::link);
  }

  private static String link(Script script) {
    try {
      Class<?> linker = LOADER.loadClass("dev.holdfast.redis.script.LinkedScript");
      Method load = linker.getDeclaredMethod("load", String.class);
      Method text = linker.getDeclaredMethod("text");
      load.setAccessible(true);
      text.setAccessible(true);
      return (String) text.invoke(load.invoke(null, script.file()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Linking " + script + " of 0.6 failed", e);
    }
  }

  @Override
  public InputStream getResourceAsStream(String name) {
    try (LineProcess git = show(name)) {
      assertThat(git.awaitExit(Duration.ofMinutes(1))).as(name).isZero();
      return new ByteArrayInputStream(String.join("\n", git.lines()).getBytes(UTF_8));
    }
  }

  private static LineProcess show(String resource) {
    return LineProcess.start("git", new ProcessBuilder("git", "show", RESOURCES + resource));
  }
}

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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The scripts of a release, read from git history and linked like today's. They ignore the
 * arguments that were added since, so today's client can run them to follow that release's rules.
 */
final class ReleasedScripts extends URLClassLoader {

  private static final Map<Release, ReleasedScripts> LOADED = new ConcurrentHashMap<>();

  /** Scripts that the release had under another number, with the same arguments. */
  private static final Map<String, String> RENAMED =
      Map.of("await-grace-3.lua", "await-grace-2.lua");

  /** Libraries that the release did not have. */
  private static final Set<String> ADDED = Set.of("roster.lua");

  private final Release release;
  private final Map<Script, String> texts = new ConcurrentHashMap<>();

  private ReleasedScripts(Release release) {
    super(
        new URL[] {ScriptRunner.class.getProtectionDomain().getCodeSource().getLocation()},
        ClassLoader.getPlatformClassLoader());
    this.release = release;
  }

  /** Skips the running test in a clone that lacks the release. */
  static ReleasedScripts of(Release release) {
    ReleasedScripts scripts = LOADED.computeIfAbsent(release, ReleasedScripts::new);
    try (LineProcess git = scripts.show("")) {
      Prerequisites.assume(
          git.awaitExit(Duration.ofMinutes(1)) == 0,
          "no git history of release " + release.number());
    }
    return scripts;
  }

  String textOf(Script script) {
    return texts.computeIfAbsent(script, this::link);
  }

  private String link(Script script) {
    try {
      Class<?> linker = loadClass("dev.holdfast.redis.script.LinkedScript");
      Method load = linker.getDeclaredMethod("load", String.class);
      Method text = linker.getDeclaredMethod("text");
      load.setAccessible(true);
      text.setAccessible(true);
      return (String)
          text.invoke(load.invoke(null, RENAMED.getOrDefault(script.file(), script.file())));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "Linking " + script + " of " + release.number() + " failed", e);
    }
  }

  @Override
  public InputStream getResourceAsStream(String name) {
    if (ADDED.stream().anyMatch(name::endsWith)) {
      return InputStream.nullInputStream();
    }
    try (LineProcess git = show(name)) {
      assertThat(git.awaitExit(Duration.ofMinutes(1))).as(name).isZero();
      return new ByteArrayInputStream(String.join("\n", git.lines()).getBytes(UTF_8));
    }
  }

  private LineProcess show(String resource) {
    String path = release.commit() + ":stores/holdfast-redis/src/main/resources/" + resource;
    return LineProcess.start("git", new ProcessBuilder("git", "show", path));
  }
}

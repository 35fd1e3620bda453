package dev.holdfast.verification.compat;

import static dev.holdfast.testing.Release.V0_2;
import static dev.holdfast.testing.Release.V0_4;
import static dev.holdfast.testing.Release.V0_5;
import static dev.holdfast.testing.Release.V0_6;
import static dev.holdfast.testing.Release.V0_7;
import static dev.holdfast.testing.Release.V0_8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.Release;
import dev.holdfast.testing.ReleaseBuild;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.FileTree;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The main class of {@code dev/write-samples}. */
final class WriteSamples {

  private static final Duration WAIT = Duration.ofMinutes(1);

  /** Formats whose absence {@link StoredDataTest} would not notice. Some take a race to write. */
  private static final List<Format> FORMATS =
      List.of(
          new Format(SampleStore.REDIS, V0_2, ":s\" \"\\{hf:0}:l:leased\" \"9"),
          new Format(SampleStore.PAUSED_REDIS, V0_6, "(?s):g\" \"\\*\".*:s\" \"@\""),
          new Format(SampleStore.PAUSED_REDIS, V0_7, ":s\" \"\\+\""),
          new Format(SampleStore.ETCD, V0_5, "/ticket\""),
          new Format(SampleStore.POSTGRESQL, V0_4, " keep=1"),
          new Format(SampleStore.POSTGRESQL, V0_4, "'Lmarked'.* released=1"),
          new Format(SampleStore.MARIADB, V0_4, "'Lmarked'.* released=1"),
          new Format(SampleStore.MYSQL, V0_4, "'Lmarked'.* released=1"),
          new Format(SampleStore.MYSQL, V0_8, "INTO holdfast_guard_seen"));

  private record Format(SampleStore store, Release since, String pattern) {}

  private WriteSamples() {}

  public static void main(String[] numbers) throws Exception {
    for (String number : numbers) {
      write(Release.valueOf("V" + number.replace('.', '_')));
      IO.println("wrote the samples of " + number);
    }
  }

  private static void write(Release release) throws Exception {
    Path folder = Sample.folder(release);
    if (Files.exists(folder)) {
      FileTree.delete(folder);
    }
    Files.createDirectories(folder.resolve("file-guard"));
    Map<SampleStore, SampleServer> servers = new EnumMap<>(SampleStore.class);
    try (LineProcess holder = start(release);
        LineProcess waiter = start(release)) {
      Instant written = Instant.now();
      for (SampleStore store : SampleStore.values()) {
        if (store.isIn(release) || store.isSql()) {
          servers.put(store, store.start(Sample.empty()));
        }
      }
      run(holder, SampleStore.REDIS, "file", folder.resolve("file-guard/report").toString());
      fill(release, servers, holder, waiter);
      for (var entry : servers.entrySet()) {
        SampleStore store = entry.getKey();
        List<List<String>> rows = entry.getValue().dump();
        for (Format format : FORMATS) {
          if (format.store() == store && release.isAtLeast(format.since())) {
            assertThat(rows.stream().map(Sample::line).collect(joining("\n")))
                .containsPattern(format.pattern());
          }
        }
        new Sample(written, tokens(holder, store), rows).write(release, store);
      }
    } finally {
      servers.values().forEach(SampleServer::close);
    }
  }

  private static void fill(
      Release release,
      Map<SampleStore, SampleServer> servers,
      LineProcess holder,
      LineProcess waiter) {
    Map<SampleStore, String> uris = new EnumMap<>(SampleStore.class);
    servers.forEach((store, server) -> {
      if (store == SampleStore.REDIS || store.isSql()) {
        run(holder, store, "guard", server.address());
      }
      if (store == SampleStore.PAUSED_REDIS) {
        run(holder, store, "pause", store.uri(server));
        await().atMost(WAIT).until(() -> server.dump().toString().contains(", @, "));
      } else if (store.isIn(release)) {
        uris.put(store, store.uri(server));
      }
    });
    uris.forEach((store, uri) -> run(holder, store, "hold", uri));
    uris.forEach((store, uri) -> run(waiter, store, "wait", uri));
    uris.forEach((store, uri) -> run(holder, store, "raise", uri));
    waiter.kill();

    // In SQL, the holder's last write is to be the mark of a release.
    List<String> databases =
        uris.keySet().stream()
            .filter(store -> store.isSql() && release.isAtLeast(V0_4))
            .map(store -> servers.get(store).address())
            .toList();
    String turns = RivalTurns.from(System.currentTimeMillis() * 1_000);
    databases.forEach(url -> editMarkedRow(url, state -> state + turns));
    uris.keySet().stream()
        .filter(SampleStore::hasEveryPrimitive)
        .forEach(store -> run(holder, store, "release", uris.get(store)));
    holder.kill();
    databases.forEach(url -> editMarkedRow(url, state -> state.replace(turns, "")));
  }

  private static void editMarkedRow(String url, UnaryOperator<String> edit) {
    JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(url));
    String row = " WHERE name = 'Lmarked'";
    byte[] state = sql.queryForObject("SELECT state FROM holdfast_resource" + row, byte[].class);
    sql.update(
        "UPDATE holdfast_resource SET version = version + 1, state = ?" + row,
        (Object) edit.apply(new String(state, UTF_8)).getBytes(UTF_8));
  }

  private static void run(LineProcess program, SampleStore store, String step, String address) {
    String line = store + " " + step + " " + address;
    program.send(line);
    program.await("done " + line, WAIT);
  }

  private static Map<String, Long> tokens(LineProcess holder, SampleStore store) {
    Map<String, Long> tokens = new TreeMap<>();
    holder.lines().stream()
        .filter(line -> line.startsWith("token " + store + " "))
        .map(line -> line.split(" ", 4))
        .forEach(words -> tokens.put(words[3], Long.valueOf(words[2])));
    return tokens;
  }

  /** Starts the program without any of today's published classes. */
  private static LineProcess start(Release release) throws IOException, URISyntaxException {
    List<String> modules =
        new ArrayList<>(
            List.of("holdfast-core", "holdfast-guard", "holdfast-redis", "holdfast-etcd"));
    if (SampleStore.ZOOKEEPER.isIn(release)) {
      modules.add("holdfast-zookeeper");
    }
    if (SampleStore.POSTGRESQL.isIn(release)) {
      modules.add("holdfast-jdbc");
    }
    ReleaseBuild build = ReleaseBuild.of(release, modules);
    build.build(ClassPath.compileLibraries());
    Path fixtures =
        Path.of(Release.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String classPath =
        Stream.concat(
                Stream.of(build.classes(), ClassPath.tests(), fixtures),
                ClassPath.libraries().stream())
            .map(Path::toString)
            .collect(joining(File.pathSeparator));
    // Clients store their host's name, which does not belong in the repository.
    List<String> command =
        new ArrayList<>(
            List.of("unshare", "-Uru", "sh", "-c", "hostname localhost && exec \"$@\"", "sh"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ChildJvm.SHORT_LIVED);
    command.addAll(List.of("-cp", classPath, SampleProgram.class.getName(), release.name()));
    return LineProcess.start(release.name(), new ProcessBuilder(command));
  }
}

package dev.holdfast.verification.compat;

import static java.util.stream.Collectors.joining;

import dev.holdfast.testing.ProjectFiles;
import dev.holdfast.testing.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What a release has left in a store. Each line of its file is a list of quoted strings.
 *
 * @param written a time shortly before the first write
 * @param tokens the last fencing token that the release got for each name
 * @param rows the store's content, in the form that its {@link SampleServer} defines
 */
record Sample(Instant written, Map<String, Long> tokens, List<List<String>> rows) {

  private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");

  static Sample empty() {
    return new Sample(Instant.now(), Map.of(), List.of());
  }

  static Path folder(Release release) {
    return ProjectFiles.path("testing/verification/src/test/resources/samples")
        .resolve(release.number());
  }

  private static Path file(Release release, SampleStore store) {
    String name = store.name().toLowerCase(Locale.ROOT).replace('_', '-');
    return folder(release).resolve(name + ".txt");
  }

  static Sample read(Release release, SampleStore store) throws IOException {
    List<String> lines = Files.readAllLines(file(release, store));
    Map<String, Long> tokens = new TreeMap<>();
    List<List<String>> rows = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      List<String> words = words(line);
      if (line.startsWith("token ")) {
        tokens.put(words.get(0), Long.valueOf(words.get(1)));
      } else {
        rows.add(words);
      }
    }
    return new Sample(Instant.parse(words(lines.getFirst()).getFirst()), tokens, rows);
  }

  void write(Release release, SampleStore store) throws IOException {
    List<String> lines = new ArrayList<>(List.of("written " + line(List.of(written))));
    tokens.forEach((name, token) -> lines.add("token " + line(List.of(name, token))));
    rows.forEach(row -> lines.add(line(row)));
    Files.write(file(release, store), lines);
  }

  private static List<String> words(String line) {
    return QUOTED.matcher(line).results().map(word -> word.group(1).translateEscapes()).toList();
  }

  static String line(List<?> words) {
    return words.stream()
        .map(word -> word.toString().replace("\\", "\\\\").replace("\"", "\\042"))
        .map(word -> '"' + word.replace("\n", "\\n").replace("\t", "\\t") + '"')
        .collect(joining(" "));
  }
}

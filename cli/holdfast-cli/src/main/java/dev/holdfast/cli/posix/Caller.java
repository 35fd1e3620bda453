package dev.holdfast.cli.posix;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The descriptors, environment and signal settings that the CLI inherited from the process that
 * started it (the caller). The start script records them in {@code HOLDFAST_CALLER_} variables,
 * because both the shell and the JVM change them.
 *
 * <p>A <em>raw</em> string has one character per byte, so it keeps bytes that are not valid text.
 */
final class Caller {

  private static final String PREFIX = "HOLDFAST_CALLER_";
  private static final Charset CHARSET =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private final Map<String, String> variables;
  private final List<String> rawEnvironmentEntries;

  Caller(Map<String, String> variables) {
    this.variables = variables;
    // The script passes the environment in Base64, split over ENV0, ENV1 and so on.
    StringBuilder encoded = new StringBuilder();
    for (int part = 0; variables.containsKey(PREFIX + "ENV" + part); part++) {
      encoded.append(variables.get(PREFIX + "ENV" + part));
    }
    rawEnvironmentEntries =
        isRecordedByStartScript()
            ? split(Base64.getDecoder().decode(encoded.toString()))
            : readProcFile("environ");
  }

  /** False if the JVM was started without the start script. */
  boolean isRecordedByStartScript() {
    return variables.containsKey(PREFIX + "FDS");
  }

  List<Integer> descriptors() {
    return Arrays.stream(variables.getOrDefault(PREFIX + "FDS", "0 1 2").split(" ", -1))
        .filter(arg -> !arg.isEmpty())
        .map(Integer::valueOf)
        .toList();
  }

  long blockedSignals() {
    return Long.parseUnsignedLong(variables.getOrDefault(PREFIX + "BLOCKED", "0"), 16);
  }

  long ignoredSignals() {
    return Long.parseUnsignedLong(variables.getOrDefault(PREFIX + "IGNORED", "0"), 16);
  }

  /** Returns a modifiable copy of the caller's environment. */
  Map<String, String> environment() {
    if (rawEnvironmentEntries.isEmpty() && !isRecordedByStartScript()) {
      return new LinkedHashMap<>(variables); // There is no /proc.
    }
    Map<String, String> environment = new LinkedHashMap<>();
    for (String entry : rawEnvironmentEntries) {
      String[] pair = decode(entry).split("=", 2);
      if (pair.length == 2) {
        environment.putIfAbsent(pair[0], pair[1]);
      }
    }
    return environment;
  }

  /**
   * Converts an edited copy of {@link #environment} to raw {@code NAME=value} strings. Unchanged
   * entries keep their original bytes.
   */
  List<String> rawEnvironment(Map<String, String> edited) {
    Map<String, String> originals = new LinkedHashMap<>();
    rawEnvironmentEntries.forEach(entry -> originals.put(decode(entry), entry));
    return edited.entrySet().stream()
        .map(entry -> entry.getKey() + "=" + entry.getValue())
        .map(entry -> originals.getOrDefault(entry, encode(entry)))
        .toList();
  }

  /**
   * Converts arguments to raw strings. Arguments that match the end of this process's command line
   * keep their original bytes.
   */
  static List<String> rawArguments(List<String> args) throws IOException {
    List<String> line = readProcFile("cmdline");
    List<String> raw = new ArrayList<>();
    int index = line.size() - args.size();
    for (String arg : args) {
      if (index >= 0 && decode(line.get(index)).equals(arg)) {
        raw.add(line.get(index));
      } else {
        requireText(arg);
        raw.add(encode(arg));
      }
      index++;
    }
    return raw;
  }

  /** Rejects an argument in which Java has replaced bytes that it could not decode. */
  static void requireText(String arg) throws IOException {
    if (arg.indexOf('\uFFFD') >= 0) {
      throw new IOException("an argument is not valid text and cannot be passed on unchanged");
    }
  }

  private static List<String> readProcFile(String file) {
    try {
      return split(Files.readAllBytes(Path.of("/proc/self", file)));
    } catch (IOException noProc) {
      return List.of();
    }
  }

  private static List<String> split(byte[] nulTerminatedStrings) {
    List<String> parts = List.of(new String(nulTerminatedStrings, ISO_8859_1).split("\0", -1));
    return parts.subList(0, parts.size() - 1);
  }

  private static String decode(String raw) {
    return new String(raw.getBytes(ISO_8859_1), CHARSET);
  }

  private static String encode(String text) {
    return new String(text.getBytes(CHARSET), ISO_8859_1);
  }
}

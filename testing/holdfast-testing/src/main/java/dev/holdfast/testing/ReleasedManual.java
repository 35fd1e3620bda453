package dev.holdfast.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The users' pages of the last release, from git history. Programs that follow them must work. */
public final class ReleasedManual {

  private static final String NOT_FOR_USERS = "docs/(archive|decisions|internals|protocol)/.*";

  private ReleasedManual() {}

  /** Returns the text of each page by its path. */
  public static Map<String, String> pages() throws IOException {
    Process git =
        new ProcessBuilder(
                "git",
                "archive",
                "--format=zip",
                Release.last().commit(),
                "README.md",
                "docs",
                "examples")
            .directory(ProjectFiles.path("").toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    Map<String, String> pages = new TreeMap<>();
    try (ZipInputStream zip = new ZipInputStream(git.getInputStream())) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.getName().endsWith(".md") && !entry.getName().matches(NOT_FOR_USERS)) {
          pages.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
        }
      }
    }
    assertThat(pages)
        .as("In a shallow clone, run 'git fetch --unshallow'")
        .containsKey("README.md");
    return pages;
  }
}

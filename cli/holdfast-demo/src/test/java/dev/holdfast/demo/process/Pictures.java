package dev.holdfast.demo.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;

/** Assertions on the demos' SVG files. */
final class Pictures {

  private static final int BYTES_MAX = 60_000;

  private Pictures() {}

  /** Checks that a picture is well-formed, small, and titled with the demo's name. */
  static void assertValid(Path file, String name) throws Exception {
    Element root =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(file.toFile())
            .getDocumentElement();
    assertThat(root.getTagName()).isEqualTo("svg");
    assertThat(root.getElementsByTagName("title").item(0).getTextContent()).startsWith(name + ": ");
    assertThat(Files.size(file)).isBetween(2_000L, (long) BYTES_MAX);
  }
}

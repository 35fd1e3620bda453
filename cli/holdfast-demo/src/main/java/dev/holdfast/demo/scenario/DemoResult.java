package dev.holdfast.demo.scenario;

import java.util.List;

/**
 * The result of a demo.
 *
 * @param passed whether the Holdfast variants behaved correctly
 * @param lines the picture and verdict for the terminal
 * @param svg the picture as an SVG document
 * @param summary one line for each variant
 */
public record DemoResult(boolean passed, List<String> lines, String svg, List<String> summary) {

  /** Copies the lists. */
  public DemoResult {
    lines = List.copyOf(lines);
    summary = List.copyOf(summary);
  }
}

package dev.holdfast.demo.scenario;

import java.util.List;

/**
 * What came of a demo.
 *
 * @param passed whether Holdfast's half kept its promise
 * @param lines the picture and the verdict for the terminal
 * @param svg the picture as a file
 */
public record DemoResult(boolean passed, List<String> lines, String svg) {

  /** Copies. */
  public DemoResult {
    lines = List.copyOf(lines);
  }
}

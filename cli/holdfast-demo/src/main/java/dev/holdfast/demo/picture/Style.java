package dev.holdfast.demo.picture;

/**
 * The style sheet of all SVG pictures. It includes a white background, so that they are legible on
 * dark pages.
 *
 * <p>The classes {@code waits}, {@code believes} (assumes that it holds the lock), {@code stopped}
 * and {@code holderN} style bars, and {@code both} shades an overlap of two holders. {@code
 * damages} marks a write that loses an update, and {@code turned} a request that was not granted.
 * {@code half} is a panel's heading, {@code in} a label inside a bar, and {@code ground} the
 * background.
 */
final class Style {

  static final String CSS =
      """
      text { font: 12px system-ui, "DejaVu Sans", sans-serif; fill: #1f2328; }
      .title { font-weight: bold; font-size: 15px; }
      .half { font-weight: bold; font-size: 13px; }
      .good { font-size: 13px; fill: #116329; }
      .bad { font-size: 13px; fill: #a40e26; }
      .small { font-size: 11px; fill: #59636e; }
      .end { text-anchor: end; }
      .middle { text-anchor: middle; }
      .in { font-size: 11px; fill: #ffffff; text-anchor: middle; }
      .ground { fill: #ffffff; }
      .grid { stroke: #d1d9e0; stroke-width: 1; }
      .waits { stroke: #818b98; stroke-width: 2; stroke-dasharray: 2 4; }
      .believes { fill: #2f6fc4; }
      .stopped { fill: #8c959f; }
      .holder0 { fill: #5c5a94; }
      .holder1 { fill: #8a6a2c; }
      .holder2 { fill: #4b7f52; }
      .both { fill: #cf222e; fill-opacity: 0.16; }
      .writes { fill: #1a7f37; stroke: #ffffff; stroke-width: 1.5; }
      .damages { fill: #cf222e; stroke: #ffffff; stroke-width: 1.5; }
      .refused { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .lost { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .turned { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .clears { fill: #1f2328; stroke: #ffffff; stroke-width: 1.5; }
      .promoted { fill: #1f2328; stroke: #ffffff; stroke-width: 1.5; }
      .killed { stroke: #1f2328; stroke-width: 3; }
      .naive { fill: #cf222e; fill-opacity: 0.75; }
      .ours { fill: #2f6fc4; }
      """;

  static final int HOLDER_COLOURS = 3;

  private Style() {}
}

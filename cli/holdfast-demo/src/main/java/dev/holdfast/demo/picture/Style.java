package dev.holdfast.demo.picture;

/**
 * The style sheet of all SVG pictures. It includes a white background, so that they are legible on
 * dark pages.
 *
 * <p>The classes {@code waits}, {@code assumed-held}, {@code stopped} and {@code holderN} style
 * bars. {@code overlap} shades a period with two holders. The classes with a white outline style
 * the dots that mark events.
 */
final class Style {

  static final String CSS =
      """
      text { font: 12px system-ui, "DejaVu Sans", sans-serif; fill: #1f2328; }
      .title { font-weight: bold; font-size: 15px; }
      .panel-heading { font-weight: bold; font-size: 13px; }
      .good { font-size: 13px; fill: #116329; }
      .bad { font-size: 13px; fill: #a40e26; }
      .small { font-size: 11px; fill: #59636e; }
      .end { text-anchor: end; }
      .middle { text-anchor: middle; }
      .bar-label { font-size: 11px; fill: #ffffff; text-anchor: middle; }
      .background { fill: #ffffff; }
      .grid { stroke: #d1d9e0; stroke-width: 1; }
      .waits { stroke: #818b98; stroke-width: 2; stroke-dasharray: 2 4; }
      .assumed-held { fill: #2f6fc4; }
      .stopped { fill: #8c959f; }
      .holder0 { fill: #5c5a94; }
      .holder1 { fill: #8a6a2c; }
      .holder2 { fill: #4b7f52; }
      .overlap { fill: #cf222e; fill-opacity: 0.16; }
      .writes { fill: #1a7f37; stroke: #ffffff; stroke-width: 1.5; }
      .lost-update { fill: #cf222e; stroke: #ffffff; stroke-width: 1.5; }
      .refused { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .lost { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .not-granted { fill: #bf5a00; stroke: #ffffff; stroke-width: 1.5; }
      .cleared { fill: #1f2328; stroke: #ffffff; stroke-width: 1.5; }
      .promoted { fill: #1f2328; stroke: #ffffff; stroke-width: 1.5; }
      .killed { stroke: #1f2328; stroke-width: 3; }
      .naive { fill: #cf222e; fill-opacity: 0.75; }
      .holdfast { fill: #2f6fc4; }
      """;

  static final int HOLDER_COLOURS = 3;

  private Style() {}
}

package dev.holdfast.demo.picture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventType;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TimelineTest {

  private final List<Event> events = new ArrayList<>();

  private TimelineTest addEvent(double seconds, String lane, EventType type, String detail) {
    events.add(new Event(1_000_000 + Math.round(seconds * 1e6), lane, type, detail));
    return this;
  }

  private Timeline timeline() {
    return new TimelineBuilder(events, 1_000_000, number -> number == 2)
        .build("Variant", "2 updates written", false, List.of("A", "B", "store"));
  }

  /** A is paused until its lock expires, B acquires it, and A then writes. */
  private Timeline pausedHolder() {
    addEvent(0, "A", EventType.REQUESTED, "")
        .addEvent(0, "A", EventType.ACQUIRED, "1001")
        .addEvent(0, "store", EventType.HOLDER_CHANGED, "A");
    addEvent(1, "A", EventType.PAUSED, "")
        .addEvent(1, "B", EventType.REQUESTED, "")
        .addEvent(2, "store", EventType.HOLDER_CHANGED, "B");
    addEvent(2, "B", EventType.ACQUIRED, "1007")
        .addEvent(3, "B", EventType.WROTE, "1 0 1")
        .addEvent(3, "B", EventType.RELEASING, "");
    addEvent(3, "store", EventType.HOLDER_CHANGED, "")
        .addEvent(4, "A", EventType.RESUMED, "")
        .addEvent(4, "A", EventType.WROTE, "2 0 1");
    return addEvent(5, "A", EventType.RELEASING, "").timeline();
  }

  @Test
  void textPicture_showsAssumedAndActualHolders() {
    List<String> lines = TextPicture.draw(pausedHolder());

    assertThat(lines.get(0)).isEqualTo("Variant: 2 updates written");
    assertThat(lines.get(2)).matches("  A +={12,13}z+D=+");
    assertThat(lines.get(3)).matches("  B {22,24}\\.+=+W");
    assertThat(lines.get(4)).matches("  store +A+B+");
    assertThat(lines.get(5)).matches("  overlap +!{12,13}");
    assertThat(lines.get(6)).isEqualTo("  token 1 = 1001, 2 = 1007");
    assertThat(lines).allMatch(line -> line.length() <= 80);
  }

  @Test
  void tokens_areNumberedInTheirOrder() {
    Timeline timeline = pausedHolder();

    assertThat(timeline.tokens()).containsExactly(1001L, 1007L);
    assertThat(timeline.lanes().get(1).bars())
        .extracting(Bar::label)
        .containsExactly("", "token 2");
  }

  @Test
  void overlap_isOneIntervalThatEndsAtTheFirstRelease() {
    assertThat(pausedHolder().overlaps())
        .singleElement()
        .satisfies(bar -> {
          assertThat(bar.from()).isEqualTo(2);
          assertThat(bar.to()).isEqualTo(3);
        });
  }

  @Test
  void killOrRejectedWrite_endsTheAssumedHeldBar() {
    addEvent(0, "A", EventType.ACQUIRED, "5")
        .addEvent(1, "A", EventType.KILLED, "")
        .addEvent(1, "B", EventType.ACQUIRED, "6");
    addEvent(2, "B", EventType.WRITE_REJECTED, "7").addEvent(3, "B", EventType.LOST, "");
    Timeline timeline = timeline();

    assertThat(timeline.overlaps()).isEmpty();
    assertThat(timeline.lanes().get(1).marks())
        .extracting(Mark::kind)
        .containsExactly(Mark.Kind.WRITE_REJECTED, Mark.Kind.LOST);
  }

  /**
   * The rejected write is the key event in the picture, so a simultaneous loss must not hide it.
   */
  @Test
  void simultaneousMarks_areDrawnSideBySide() {
    addEvent(0, "A", EventType.ACQUIRED, "5")
        .addEvent(1, "A", EventType.WRITE_REJECTED, "7")
        .addEvent(1, "A", EventType.LOST, "");
    addEvent(2, "A", EventType.WROTE, "1 0 1");

    assertThat(TextPicture.draw(timeline()).get(2)).matches("  A +=+RL +W");
  }

  /** The label must not appear to describe the lease that starts at the same moment. */
  @Test
  void simultaneousLossMarks_shareALabelLeftOfTheNextLease() {
    addEvent(0, "A", EventType.ACQUIRED, "5")
        .addEvent(2, "A", EventType.LOST, "")
        .addEvent(2, "A", EventType.WRITE_REJECTED, "7");
    addEvent(2.01, "A", EventType.ACQUIRED, "8").addEvent(3, "A", EventType.WROTE, "1 0 1");

    Matcher text =
        Pattern.compile("<text x=\"([0-9.]+)\"[^>]*>lease lost, refused<")
            .matcher(SvgPicture.draw("pause", List.of(timeline())));
    assertThat(text.find()).isTrue();
    // The marks are about two thirds along the axis, which runs from x = 90 to 860.
    assertThat(Double.parseDouble(text.group(1))).isLessThan(90 + 500 - 100);
  }

  @Test
  void killedServer_showsNoHolder() {
    addEvent(0, "store", EventType.HOLDER_CHANGED, "A").addEvent(1, "store", EventType.KILLED, "");
    addEvent(2, "store", EventType.PROMOTED, "").addEvent(3, "store", EventType.HOLDER_CHANGED, "");

    assertThat(TextPicture.draw(timeline()).get(4)).matches("  store +A+X +P");
  }

  @Test
  void svg_hasEveryLaneAndEscapesText() {
    String svg = SvgPicture.draw("pause: <A & B>", List.of(pausedHolder(), pausedHolder()));

    assertThat(svg)
        .startsWith("<svg ")
        .contains("<title>pause: &lt;A &amp; B&gt;</title>", ">token 2<", "class=\"lost-update\"");
    assertThat(svg.split(">store<", -1)).hasSize(3);
  }
}

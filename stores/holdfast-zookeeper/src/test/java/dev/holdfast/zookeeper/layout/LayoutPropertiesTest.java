package dev.holdfast.zookeeper.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.zookeeper.layout.SessionData.Notice;
import java.util.List;
import java.util.Locale;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.NotEmpty;
import org.apache.zookeeper.common.PathUtils;

/** Property-based tests of the formats of node names and session data. */
class LayoutPropertiesTest {

  @Property(seed = "1")
  void entryName_roundTrips(
      @ForAll long session,
      @ForAll @IntRange(min = 1) int units,
      @ForAll("ids") RequestId id,
      @ForAll int counter) {
    String name = EntryName.prefix(session, units, id) + suffix(counter);
    String minimumHoldName = NodePaths.name(EntryName.minimumHoldPath("/k/" + name));

    assertThat(EntryName.parse(name)).contains(new EntryName(name, id, session, units, counter));
    assertThat(EntryName.parse(minimumHoldName))
        .contains(new EntryName(minimumHoldName, id, 0, units, counter));
  }

  @Property(seed = "2")
  void malformedEntryName_countsAsAnExclusiveRequest(
      @ForAll("malformedFields") String fields, @ForAll int counter) {
    assertThat(EntryName.parse(fields + "~lock-" + suffix(counter)))
        .hasValueSatisfying(entry -> {
          assertThat(entry.units()).isEqualTo(Request.ALL);
          assertThat(entry.session()).isZero();
          assertThat(entry.counter()).isEqualTo(counter);
        });
  }

  @Property(seed = "3")
  void anyLockName_isOneSegment_andRoundTrips(@ForAll @NotEmpty String name) {
    String segment = NodePaths.escape(name);

    PathUtils.validatePath("/" + segment);
    assertThat(segment).doesNotContain("/", "~");
    assertThat(KeyValueCodec.decode(segment)).isEqualTo(name);
  }

  @Property(seed = "4")
  void sessionText_keepsItsNotices_andSkipsMalformedLines(
      @ForAll("ids") RequestId id,
      @ForAll @IntRange(max = 999_999_999) int version,
      @ForAll String noise) {
    SessionData data = new SessionData("v=1 ttl=5", List.of(new Notice(id, version, "a=b c=d")));
    String malformed = "\nr2 ?" + noise.replaceAll("\\R", "") + " a=b";

    assertThat(SessionData.parse(data.format() + malformed)).isEqualTo(data);
  }

  @Provide
  Arbitrary<RequestId> ids() {
    return Arbitraries.strings()
        .withCharRange('!', '~')
        .ofMinLength(1)
        .ofMaxLength(64)
        .map(RequestId::new);
  }

  @Provide
  Arbitrary<String> malformedFields() {
    return Arbitraries.oneOf(
        Arbitraries.strings().filter(data -> !data.startsWith("v1~")),
        Arbitraries.strings().map(data -> "v1~?" + data + "~1~r1"),
        Arbitraries.strings().map(data -> "v1~a~?" + data + "~r1"),
        Arbitraries.integers().lessOrEqual(0).map(units -> "v1~a~" + units + "~r1"));
  }

  /** Formats a counter as the server does. */
  private static String suffix(int counter) {
    return String.format(Locale.ROOT, "%010d", counter);
  }
}

package dev.holdfast.etcd.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class MessagesTest {

  private static byte[] bytes(String hex) {
    return HexFormat.of().parseHex(hex.replace(" ", ""));
  }

  @Test
  void numbersAndStrings_followTheProtobufEncoding() {
    byte[] written =
        new ProtoWriter()
            .number(1, 150)
            .text(2, "testing")
            .number(3, 0)
            .numberEvenIfZero(4, 0)
            .number(5, -1)
            .toBytes();
    assertThat(written)
        .isEqualTo(bytes("08 9601 12 07 74657374696e67 20 00 28 ffffffffffffffffff01"));
  }

  @Test
  void fieldsRoundTrip_andUnknownFieldsAreSkipped() {
    ProtoReader in =
        new ProtoReader(
            new ProtoWriter()
                .number(7, Long.MAX_VALUE)
                .text(8, "skipped")
                .message(9, new ProtoWriter().text(1, "inner"))
                .number(10, -2)
                .toBytes());
    assertThat(in.next()).isTrue();
    assertThat(in.number()).isEqualTo(Long.MAX_VALUE);
    assertThat(in.next()).isTrue();
    assertThat(in.next()).isTrue();
    ProtoReader inner = in.message();
    assertThat(inner.next()).isTrue();
    assertThat(inner.text()).isEqualTo("inner");
    assertThat(in.next()).isTrue();
    assertThat(in.number()).isEqualTo(-2);
    assertThat(in.next()).isFalse();
  }

  @Test
  void truncatedMessage_isRejected() {
    byte[] completeMessage = new ProtoWriter().text(2, "testing").toBytes();
    for (int length = 1; length < completeMessage.length; length++) {
      ProtoReader in = new ProtoReader(Arrays.copyOf(completeMessage, length));
      assertThatThrownBy(
              () -> {
                while (in.next()) {
                  String _ = in.text();
                }
              })
          .isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void watchMessage_containsItsEvents() {
    ProtoWriter stored = new ProtoWriter().text(1, "k").number(2, 5).number(3, 6).text(5, "v");
    byte[] message =
        new ProtoWriter()
            .message(1, new ProtoWriter().number(3, 9))
            .number(2, 4)
            .message(11, new ProtoWriter().message(2, stored))
            .message(11, new ProtoWriter().number(1, 1).message(2, new ProtoWriter().text(1, "d")))
            .toBytes();
    WatchMessage parsed = WatchMessage.parse(message);
    assertThat(parsed.watchId()).isEqualTo(4);
    assertThat(parsed.revision()).isEqualTo(9);
    assertThat(parsed.events())
        .containsExactly(
            new WatchMessage.Event(false, new KeyValue("k", "v", 5, 6, 0)),
            new WatchMessage.Event(true, new KeyValue("d", "", 0, 0, 0)));
  }

  @Test
  void prefixRange_endsAtTheNextPrefix() {
    assertThat(KeyRange.startingWith("a/")).isEqualTo(new KeyRange("a/", "a0"));
  }
}

package dev.holdfast.store.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class EntryValueTest {

  private static final Party PARTY = new Party("my app", "host-1", 42, "worker %1", "nöte\n+");

  @Test
  void formatAndParse_roundTrip() {
    EntryValue text = new EntryValue(new RequestId("r.1"), Request.ALL, 1_764_530_000_000L, PARTY);
    assertThat(text.format())
        .startsWith(
            "v=1 request=r.1 units=all since=1764530000000 client=my%20app host=host-1 pid=42");
    assertThat(EntryValue.parse(text.format())).isEqualTo(text);
    EntryValue withLeaseTime = text.withLeaseTime(Duration.ofNanos(1_500_001), 1_000);
    assertThat(withLeaseTime.leaseTime()).contains(Duration.ofMillis(2));
    assertThat(withLeaseTime.endsMillis()).isEqualTo(1_002);
    assertThat(EntryValue.parse(withLeaseTime.format())).isEqualTo(withLeaseTime);
  }

  @Test
  void enormousLeaseTime_staysPositive() {
    EntryValue text = new EntryValue(0, PARTY).withLeaseTime(Duration.ofSeconds(Long.MAX_VALUE), 1);
    assertThat(text.leaseTime().orElseThrow()).isPositive();
    assertThat(text.endsMillis()).isPositive();
  }

  @Test
  void valueInUnknownFormat_countsAsAnExclusiveRequest() {
    for (String foreign : new String[] {"", "x", "units=-3", "units=0 client=%zz", "{\"a\":1}"}) {
      EntryValue text = EntryValue.parse(foreign);
      assertThat(text.units()).as(foreign).isEqualTo(Request.ALL);
      assertThat(text.leaseTime()).as(foreign).isEmpty();
    }
  }
}

package dev.holdfast.redis.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RenewalSlackTest {

  private final VirtualTime time = new VirtualTime();
  private final RenewalSlack slack = new RenewalSlack(time);

  @ParameterizedTest
  @CsvSource({"3, false", "9, false", "15, false", "16, true", "30, true"})
  void renewalThatIsDue_waitsOnlyWithALongTtl(int seconds, boolean waits) {
    Duration ttl = Duration.ofSeconds(seconds);
    time.advance(ttl.dividedBy(3));
    assertThat(slack.canWait(ttl)).isEqualTo(waits);
  }

  @Test
  void overdueRenewal_doesNotWait_untilALaterOneIsConfirmed() {
    Duration ttl = Duration.ofSeconds(30);
    long startNanos = time.nanos();
    time.advance(Duration.ofSeconds(20));
    assertThat(slack.canWait(ttl)).isFalse();

    slack.onRenewed(time.nanos());
    slack.onRenewed(startNanos);

    assertThat(slack.canWait(ttl)).isTrue();
  }
}

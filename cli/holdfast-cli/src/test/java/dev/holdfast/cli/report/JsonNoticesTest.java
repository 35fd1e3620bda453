package dev.holdfast.cli.report;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LossReason;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonNoticesTest {

  @ParameterizedTest
  @CsvSource({
    ",its validity is nearly over",
    "EXPIRED,its validity ran out",
    "STORE_SAID,the store knows nothing of it any more",
    "TAKEN,another client holds it",
    "REVOKED,an operator has taken it away",
    "REVOKED_BY_FORCE,an operator has taken it away by force"
  })
  void lostEvent_reasonValuesAreStable(LossReason reason, String value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();

    new JsonNotices(new PrintStream(out, true, UTF_8), Verbosity.QUIET)
        .lockLostOrExpiring("a", Optional.ofNullable(reason), Duration.ZERO);

    assertThat(out.toString(UTF_8)).contains("\"reason\":\"" + value + "\"");
  }
}

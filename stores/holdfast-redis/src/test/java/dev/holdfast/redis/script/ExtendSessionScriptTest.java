package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExtendSessionScriptTest extends ScriptTestBase {

  private String extend(String session, String epoch) {
    String[] keys = ScriptFixture.KEYS.forRenewal(List.of());
    return run(Script.EXTEND_SESSION, keys, session, epoch);
  }

  /** Renews session {@code s} and verifies the given pairs of request id and lock name. */
  private String extendAndVerify(String... requestsAndLocks) {
    List<ResourceId> locks = new ArrayList<>();
    List<String> arguments = new ArrayList<>(List.of("s", "3"));
    for (int i = 0; i < requestsAndLocks.length; i += 2) {
      arguments.add(requestsAndLocks[i]);
      locks.add(new ResourceId(ResourceKind.LOCK, requestsAndLocks[i + 1]));
    }
    String[] keys = ScriptFixture.KEYS.forRenewal(locks);
    return run(Script.EXTEND_SESSION, keys, arguments.toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"3", "4", "100"})
  void liveSession_isRenewedForItsFullTtl_andStoresTheEpoch(String epoch) {
    fixture.session("s", 5_000).sequenceCounter(7);
    for (int i = 0; i < 2; i++) {
      long before = fixture.nowMillis();
      assertThat(extend("s", epoch)).matches("extended [0-9]{13}");
      String storedSession = fixture.hashField("{hf:0}:s", "s");
      assertThat(storedSession).matches("[0-9]{13} 0000030000 " + epoch);
      assertThat(Long.parseLong(storedSession.substring(0, 13)))
          .isBetween(before + 30_000, fixture.nowMillis() + 30_001);
    }
    assertThat(fixture.snapshot().get("{hf:0}:s"))
        .matches("\\[#=0{15}7, >=\\d+ 0000030000 s, s=.*");
  }

  @Test
  void longerTtlOfAnotherSession_isReported_whileThatLives() {
    fixture.session("s");
    fixture.redis().command("HSET", "{hf:0}:s", "slow", "9000000000000 0000090000 1");
    assertThat(extend("slow", "1")).matches("extended \\d{13}");
    assertThat(extend("s", "3")).matches("extended \\d{13}:90000");
    fixture.expiredSession("slow");
    assertThat(extend("s", "3")).matches("extended \\d{13}");
  }

  @ParameterizedTest
  @CsvSource({"missing, 3, forgotten", "expired, 9, gone", "s, 2, stale"})
  void expiredOrStaleCaller_changesNothing(String session, String epoch, String reply) {
    fixture.session("s").expiredSession("expired");
    assertThat(callExpectingNoChange(() -> extend(session, epoch))).isEqualTo(reply);
  }

  @Test
  void heldLock_isVerified_andUnchanged() {
    fixture.session("s").holder("r", "s");
    String record = fixture.stringValue(fixture.recordKey());
    for (int i = 0; i < 2; i++) {
      assertThat(extendAndVerify("r", "n")).matches("extended [0-9]{13}");
    }
    assertThat(fixture.stringValue(fixture.recordKey())).isEqualTo(record);
  }

  @Test
  void deletedOrOverwrittenLock_isReportedByItsPositionInTheCall() {
    fixture.session("s").session("x").holder("r", "s");
    assertThat(extendAndVerify("r0", "deleted", "r", "n", "r1", "deleted"))
        .matches("extended [0-9]{13} 1 3");
    fixture.holder("r1", "x");
    assertThat(extendAndVerify("r", "n")).matches("extended [0-9]{13} 1");
    fixture.holder("rr", "s");
    assertThat(extendAndVerify("r", "n")).matches("extended [0-9]{13} 1");
    fixture.noExclusiveHolder();
    assertThat(extendAndVerify("r", "n"))
        .as("not yet granted to another request")
        .matches("extended [0-9]{13}");
  }

  @Test
  void hundredLocks_areVerifiedInOneCall() {
    fixture.session("s").holder("r", "s");
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 99; i++) {
      all.addAll(List.of("r" + i, "deleted-" + i));
    }
    all.addAll(List.of("r", "n"));
    String reply = extendAndVerify(all.toArray(String[]::new));
    assertThat(reply.split(" ")).hasSize(2 + 99).endsWith("98", "99");
  }

  @Test
  void pendingRevocations_areInEveryReply() {
    fixture.session("s").pendingRevocations("s", "a 1 record by", "b * record by");
    for (int i = 0; i < 2; i++) {
      assertThat(extend("s", "3")).matches("extended [0-9]{13}\na 1 record by\nb \\* record by");
    }
    assertThat(fixture.revocations("s")).endsWith("\na 1 record by\nb * record by");
  }

  @Test
  void epochsAreComparedAsNumbers() {
    fixture.session("s");
    extend("s", "9");
    assertThat(extend("s", "10")).startsWith("extended ");
    assertThat(extend("s", "9")).isEqualTo("stale");
  }

  @Test
  void outOfMemory_stillRenews() {
    fixture.session("s", 5_000).outOfMemory();
    assertThat(extend("s", "4")).startsWith("extended ");
    assertThat(fixture.hashField("{hf:0}:s", "s")).endsWith(" 4");
  }
}

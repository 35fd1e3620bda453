package dev.holdfast.redis.doctor;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.grace.GracePeriod;
import dev.holdfast.redis.grace.OptionUse;
import dev.holdfast.redis.script.AdminScripts.LiveSession;
import dev.holdfast.spi.StoreCheck;
import java.util.ArrayList;
import java.util.List;

/** Names the clients that keep the guarantee of {@code longestTtl} from holding. */
final class RolloutCheck {

  private static final StoreCheck CHECK = new StoreCheck("rollout", "");
  private static final int NAMED_MAX = 20;
  private static final String RISK =
      "After a crash, one client without longestTtl can give any lock two holders.";
  private static final String ADD = "Set the same longestTtl in every client.";

  private RolloutCheck() {}

  /** Has no finding if nobody is known to use the option. */
  static List<StoreFinding> rate(List<LiveSession> sessions, boolean addressHasOption) {
    List<StoreFinding> findings = new ArrayList<>();
    List<String> with = clients(sessions, /* withOption= */ true);
    if (!addressHasOption && with.isEmpty()) {
      return findings;
    }
    if (!addressHasOption) {
      findings.add(
          CHECK.problem(
              Status.WARNING, "this address lacks longestTtl, unlike " + join(with), RISK, ADD));
    }
    List<String> without = clients(sessions, /* withOption= */ false);
    if (!without.isEmpty()) {
      findings.add(CHECK.problem(Status.UNSAFE, "without longestTtl: " + join(without), RISK, ADD));
    }
    return findings.isEmpty()
        ? List.of(
            CHECK.ok(
                "clients with a session: "
                    + with.size()
                    + ", none without longestTtl; its values and other clients are not checked"))
        : findings;
  }

  static StoreFinding unreadable(String error) {
    return CHECK.problem(Status.UNKNOWN, error, RISK, "Correct this error, and check again.");
  }

  private static List<String> clients(List<LiveSession> sessions, boolean withOption) {
    return sessions.stream()
        .filter(session -> session.id().endsWith(OptionUse.idSuffix(withOption)))
        .map(session -> GracePeriod.describeClient(session.description()))
        .sorted()
        .distinct()
        .toList();
  }

  private static String join(List<String> clients) {
    int more = clients.size() - NAMED_MAX;
    return more > 0
        ? join(clients.subList(0, NAMED_MAX)) + " and " + more + " more"
        : String.join(", ", clients);
  }
}

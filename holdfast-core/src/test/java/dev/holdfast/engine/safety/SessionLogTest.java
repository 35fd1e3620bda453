package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.engine.session.ClientSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the log says about a session whose renewals fail. */
class SessionLogTest extends SafetyFixture {

  private final ThreadLog log = new ThreadLog(ClientSession.class.getName());

  @AfterEach
  void closeLog() {
    log.close();
  }

  @Test
  void suspicionAndLoss_stateWhyTheLastRenewalFailed() {
    acquire(lock);
    store.failAll("renew");
    time.advance(VALIDITY);

    assertThat(log.messages())
        .satisfiesExactly(
            first -> assertThat(first).contains("is suspect", "The last renewal failed: injected"),
            second -> assertThat(second).contains("is lost", "The last renewal failed: injected"));
  }

  @Test
  void failureBeforeASuccessfulRenewal_isNotBlamed() {
    acquire(lock);
    store.failNext("renew");
    time.advance(ofSeconds(12));
    store.events().onGone();

    assertThat(log.messages()).singleElement().asString().doesNotContain("failed");
  }

  @Test
  void messageOfAForeignException_isNotLogged() {
    acquire(lock);
    store.answerAll("renew", () -> failedFuture(new IllegalStateException("password=secret")));
    time.advance(VALIDITY);

    assertThat(log.messages()).hasSize(2).noneMatch(message -> message.contains("secret"));
  }

  @Test
  void sessionThatIsConfirmedUnderAnotherId_isLoggedWithBoth() {
    store.answerAll("id", () -> "former");
    acquire(lock);
    store.failAll("renew");
    time.advance(ofSeconds(16));
    store.heal();
    store.answerAll("id", () -> "reclaimed");
    runRetries();

    assertThat(log.messages())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("Session former").contains("is suspect"),
            second ->
                assertThat(second)
                    .isEqualTo("Session former is confirmed again, as session reclaimed"));
  }
}

package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** InnoDB reports only how many rows a statement wrote, so the client must find out which. */
class PartialGroupWriteTest {

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsThatChangeAgainOrCannotBeReadBack_areNotAssumedWritten(boolean readFails)
      throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession session = database.session(network.dataSource());
      RawSession rival = database.session();
      session.release(session.acquire("free"));
      session.release(session.acquire("taken"));
      // Calls that arrive during a write share the next statement.
      HeldWrite first = network.holdNextWrite();
      var _ = session.spi().request(tryOnce("first"));
      first.awaitArrival();
      CompletionStage<RequestAnswer> free = session.spi().request(tryOnce("free"));
      CompletionStage<RequestAnswer> taken = session.spi().request(tryOnce("taken"));
      HeldWrite group = network.holdNextWrite();
      first.deliver();
      group.awaitArrival();
      rival.acquire("taken");
      AtomicBoolean failNext = new AtomicBoolean(readFails);
      network.rewrite(text -> failNext.getAndSet(false) ? "INVALID " + text : text);

      group.deliverAndThen(() -> rival.send(RawSession.waitFor("free")));

      assertThat(await(free)).isInstanceOf(RequestAnswer.Granted.class);
      assertThat(await(taken)).isEqualTo(new RequestAnswer.Refused());
    }
  }
}

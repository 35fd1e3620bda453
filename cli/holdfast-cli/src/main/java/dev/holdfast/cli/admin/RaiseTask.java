package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.spi.TokenClock;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code holdfast tokens raise}: raises the store's tokens above a token or another store's. */
public final class RaiseTask implements AdminCommand.Task {

  private final long token;
  private final @Nullable String otherStore;

  private RaiseTask(long token, @Nullable String otherStore) {
    this.token = token;
    this.otherStore = otherStore;
  }

  public static RaiseTask aboveToken(long token) {
    return new RaiseTask(token, null);
  }

  public static RaiseTask aboveStore(String address) {
    return new RaiseTask(0, address);
  }

  static TokenClock clockOf(LockClient client) {
    return new TokenClock(client.store().split(":", 2)[0], System.currentTimeMillis());
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) throws InterruptedException {
    long above = token;
    if (otherStore != null) {
      // The password file belongs to --url, and must not be sent to another server.
      try (LockClient other = AdminConnection.connect(otherStore, builder -> {})) {
        above = other.highestToken();
      }
    }
    // The client warns of a token far beyond the clock.
    client.raiseTokens(above);
    if (command.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("store", client.store());
      fields.put("above", Long.toString(above));
      command.print(fields);
    } else {
      command.print(
          "new leases of " + Printable.text(client.location()) + " get tokens above " + above);
    }
    return ExitCode.OK;
  }
}

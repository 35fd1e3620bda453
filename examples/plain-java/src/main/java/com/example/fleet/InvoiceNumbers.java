package com.example.fleet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.holdfast.LockClient;
import dev.holdfast.guard.file.FileGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Issues numbers without gaps or duplicates, from a file that several processes share. */
public final class InvoiceNumbers {

  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private final LockClient locks;
  private final FileGuard file;

  public InvoiceNumbers(LockClient locks, Path file) throws IOException {
    this.locks = locks;
    this.file = FileGuard.of(file);
  }

  /** Returns the next number, starting at 1. */
  public long next() throws IOException, InterruptedException {
    return locks
        .lock("invoice-numbers")
        .call(
            MAX_WAIT,
            lease -> {
              long token = lease.fencingToken();
              long last =
                  file.read(token)
                      .map(text -> Long.parseLong(new String(text, US_ASCII)))
                      .orElse(0L);
              // Rejected if this process was paused here and another one has issued a number since.
              file.write(token, Long.toString(last + 1).getBytes(US_ASCII));
              return last + 1;
            });
  }
}

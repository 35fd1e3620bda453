package com.example.fleet;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.holdfast.LockClient;
import dev.holdfast.guard.file.FileGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Numbers without gaps and without doubles, from a file that several processes share. */
public final class InvoiceNumbers {

  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private final LockClient locks;
  private final FileGuard file;

  public InvoiceNumbers(LockClient locks, Path file) throws IOException {
    this.locks = locks;
    this.file = FileGuard.of(file);
  }

  /** The next number; the first is 1. */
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
              // Refused if this process was paused here, and another one has taken a number.
              file.write(token, Long.toString(last + 1).getBytes(US_ASCII));
              return last + 1;
            });
  }
}

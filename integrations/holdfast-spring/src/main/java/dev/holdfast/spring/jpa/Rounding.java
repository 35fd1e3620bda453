package dev.holdfast.spring.jpa;

import static java.time.temporal.ChronoField.INSTANT_SECONDS;
import static java.time.temporal.ChronoField.NANO_OF_SECOND;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.util.Date;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a value differs from the stored one only because the database column rounded or
 * padded it. Hibernate remembers the exact value that it wrote, so such a difference would
 * otherwise be mistaken for another writer's change.
 */
final class Rounding {

  private Rounding() {}

  static boolean explainsDifference(@Nullable Object written, @Nullable Object stored) {
    if (written instanceof BigDecimal exact && stored instanceof BigDecimal rounded) {
      return exact.setScale(rounded.scale(), RoundingMode.HALF_UP).compareTo(rounded) == 0;
    }
    if (written instanceof String text && stored instanceof String padded) {
      return padded.stripTrailing().equals(text);
    }
    if (written instanceof Blob || written instanceof Clob) {
      // Two LOB locators are never equal, so only null shows a change.
      return stored != null;
    }
    Instant exact = toInstant(written);
    Instant rounded = toInstant(stored);
    if (exact == null || rounded == null) {
      return false;
    }
    Duration error = Duration.between(exact, rounded).abs();
    for (int precisionNanos = 1; precisionNanos < 1_000_000_000; ) {
      precisionNanos *= 10;
      if (rounded.get(NANO_OF_SECOND) % precisionNanos == 0
          && exact.get(NANO_OF_SECOND) % precisionNanos != 0
          && error.compareTo(Duration.ofNanos(precisionNanos)) < 0) {
        return true;
      }
    }
    // The column may not store the time zone offset.
    return error.isZero();
  }

  // Entities may have attributes of the legacy date types.
  @SuppressWarnings("JavaUtilDate")
  private static @Nullable Instant toInstant(@Nullable Object value) {
    return switch (value) {
      case TemporalAccessor time when time.isSupported(INSTANT_SECONDS) -> Instant.from(time);
      case LocalDateTime local -> local.toInstant(ZoneOffset.UTC);
      case LocalTime time -> time.atDate(LocalDate.EPOCH).toInstant(ZoneOffset.UTC);
      case Timestamp timestamp -> timestamp.toInstant();
      case Date date -> Instant.ofEpochMilli(date.getTime());
      case null, default -> null;
    };
  }
}

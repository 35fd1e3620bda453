package dev.holdfast.micrometer;

import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;
import java.util.Locale;

/** The name and key values of a lock wait's observation; all can be overridden. */
public interface LockWaitConvention extends ObservationConvention<LockWaitContext> {

  /** The default observation name and key values, as described in {@link LockObservations}. */
  LockWaitConvention DEFAULT = new LockWaitConvention() {};

  @Override
  default boolean supportsContext(Observation.Context context) {
    return context instanceof LockWaitContext;
  }

  @Override
  default String getName() {
    return "holdfast.lock.wait";
  }

  @Override
  default String getContextualName(LockWaitContext context) {
    return "lock wait";
  }

  @Override
  default KeyValues getLowCardinalityKeyValues(LockWaitContext context) {
    return KeyValues.of(
        KeyValue.of("store", context.store()),
        KeyValue.of("outcome", context.outcome().name().toLowerCase(Locale.ROOT)));
  }

  @Override
  default KeyValues getHighCardinalityKeyValues(LockWaitContext context) {
    KeyValues values = KeyValues.of(KeyValue.of("holdfast.lock.name", context.lockName()));
    return context.fencingToken() == 0
        ? values
        : values.and("holdfast.fencing.token", Long.toString(context.fencingToken()));
  }
}

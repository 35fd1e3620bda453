package dev.holdfast.tck.simulation;

import dev.holdfast.Lease;
import dev.holdfast.engine.queue.EngineLease;
import java.lang.reflect.Field;
import java.util.List;

/**
 * Extracts the internal {@link EngineLease} from a handle (a public {@code Lease} or {@code
 * Permits}) by reflection, so that single-threaded tests can release it asynchronously. The
 * handle's own methods would block the thread that advances time.
 */
final class HandleInternals {

  private HandleInternals() {}

  static EngineLease engineLease(Object handle) {
    return (EngineLease) field(handle, "lease");
  }

  /** Returns the leases of the individual locks of a multi-lock. */
  @SuppressWarnings("unchecked") // The field has this type.
  static List<? extends Lease> memberHandles(Lease multiLease) {
    return (List<? extends Lease>) field(multiLease, "leases");
  }

  private static Object field(Object handle, String name) {
    try {
      Field field = handle.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(handle);
    } catch (ReflectiveOperationException changed) {
      throw new LinkageError("The lease handle's fields have changed", changed);
    }
  }
}

package dev.holdfast.redis.simulation;

import java.lang.reflect.Field;

/** Access to the private fields that a simulation replaces or seeds. */
public final class PrivateFields {

  private PrivateFields() {}

  /** Reads a nested field by following the field names in {@code path}. */
  public static Object get(Object owner, String... path) {
    try {
      Object value = owner;
      for (String name : path) {
        value = field(value, name).get(value);
      }
      return value;
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError("No field " + String.join(".", path) + " in " + owner, failure);
    }
  }

  public static void set(Object owner, String name, Object value) {
    try {
      field(owner, name).set(owner, value);
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError("No field " + name + " in " + owner, failure);
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}

package dev.holdfast.spring.support;

import org.jspecify.annotations.Nullable;

/** The application's method that locks, as messages and exemptions name it. Thread-safe. */
public final class Place {
  private record Method(String name, Class<?> type) {}

  private static final Method UNKNOWN = new Method("The caller of lock()", Object.class);

  /** Null while a {@code lock()} runs that has had nothing to report. Only its thread sets it. */
  private volatile @Nullable Method method;

  /** The type is the class that declares the method. */
  public Place(String name, Class<?> type) {
    method = new Method(name, type);
  }

  /** The caller of the template or of a lock, which is looked up only if something asks for it. */
  public Place() {}

  /** Looks the method up now, because the question may come when it has left the stack. */
  public static Place ofCaller() {
    Place place = new Place();
    var _ = place.find();
    return place;
  }

  private Method find() {
    Method found = method;
    if (found == null) {
      Caller caller = Caller.ofTemplate();
      found = new Method(caller.place(), caller.type());
      method = found;
    }
    return found;
  }

  public String name() {
    return find().name;
  }

  public Class<?> type() {
    return find().type;
  }

  /** The name, if that needs no look at the stack. */
  public String knownName() {
    Method known = method;
    return (known == null ? UNKNOWN : known).name;
  }

  /** Called when {@code lock()} returns. The stack then no longer shows its caller. */
  public void stopLooking() {
    if (method == null) {
      method = UNKNOWN;
    }
  }
}

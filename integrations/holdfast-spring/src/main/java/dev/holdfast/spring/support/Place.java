package dev.holdfast.spring.support;

/**
 * The application's method that locks, as messages and exemptions name it.
 *
 * @param type the class that declares it
 */
public record Place(String name, Class<?> type) {

  /** The method that calls the template, or one of its locks. */
  public static Place ofCaller() {
    Caller caller = Caller.ofTemplate();
    return new Place(caller.place(), caller.type());
  }
}

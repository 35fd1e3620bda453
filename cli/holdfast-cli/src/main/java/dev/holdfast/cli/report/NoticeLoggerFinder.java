package dev.holdfast.cli.report;

/**
 * Provides the library's loggers through the {@link System.LoggerFinder} service, so that log
 * messages are formatted like other notices and no logging framework has to be loaded.
 */
public final class NoticeLoggerFinder extends System.LoggerFinder {

  // Static, because the JVM creates the only instance and the CLI cannot pass it arguments.
  private static volatile Notices notices = new TextNotices(System.err, Verbosity.NORMAL);
  private static volatile System.Logger.Level minimumLevel = System.Logger.Level.WARNING;

  /** Redirects all later log messages to the given notices. */
  public static void sendTo(Notices target, Verbosity verbosity) {
    notices = target;
    minimumLevel =
        verbosity == Verbosity.VERBOSE ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING;
  }

  static Notices notices() {
    return notices;
  }

  static System.Logger.Level minimumLevel() {
    return minimumLevel;
  }

  @Override
  public System.Logger getLogger(String name, Module module) {
    return new NoticeLogger(name);
  }
}

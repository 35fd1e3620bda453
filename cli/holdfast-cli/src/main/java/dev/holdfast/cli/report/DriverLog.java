package dev.holdfast.cli.report;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/**
 * Configures java.util.logging, which the stores' client libraries (drivers) log to. Their messages
 * are shown only with {@code --verbose}, because Holdfast already reports what users need to know.
 */
public final class DriverLog {

  private static final String CONFIG_CLASS_PROPERTY = "java.util.logging.config.class";

  /** Called by java.util.logging. */
  public DriverLog() {
    Logger root = Logger.getLogger("");
    for (Handler handler : root.getHandlers()) {
      root.removeHandler(handler);
    }
    root.setLevel(Level.INFO);
    root.addHandler(new NoticeHandler());
  }

  /**
   * Registers this class as the logging configuration. Must precede the first use of
   * java.util.logging.
   */
  public static void install() {
    System.setProperty(CONFIG_CLASS_PROPERTY, DriverLog.class.getName());
  }

  private static final class NoticeHandler extends Handler {

    private final SimpleFormatter formatter = new SimpleFormatter();

    @Override
    public void publish(LogRecord logRecord) {
      if (isLoggable(logRecord) && NoticeLoggerFinder.minimumLevel() == System.Logger.Level.DEBUG) {
        NoticeLoggerFinder.notices()
            .log(
                System.Logger.Level.INFO,
                logRecord.getLoggerName() + ": " + formatter.formatMessage(logRecord));
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}

package dev.holdfast.verification.nightly;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.testing.process.Polling;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/** An application with the printed jobs. It answers each line of its input with {@code done}. */
final class JobApplication {

  @EnableAutoConfiguration
  @Import({NightlyBilling.class, CronReports.class, Breakpoints.class, SetClock.class})
  static class Beans {}

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Map<String, Runnable> cronJobs = new HashMap<>();
  private final SetClock clock;
  private final TaskScheduler scheduler;

  private JobApplication(ApplicationContext context) {
    clock = context.getBean(SetClock.class);
    scheduler = context.getBean(TaskScheduler.class);
    context.getBean(NightlyBilling.class).bindTo(registry);
    // The test decides when it is 03:00 for these jobs.
    for (ScheduledTask task : context.getBean(ScheduledTaskHolder.class).getScheduledTasks()) {
      if (task.getTask() instanceof CronTask cron) {
        task.cancel();
        cronJobs.put(cron.toString().replaceFirst(".*\\.", ""), cron.getRunnable());
      }
    }
  }

  public static void main(String[] arguments) {
    JobApplication application = new JobApplication(SpringApplication.run(Beans.class, arguments));
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .forEach(line -> System.out.println("done " + application.execute(line.split(" ", -1))));
  }

  private String execute(String[] words) {
    switch (words[0]) {
      case "time" -> clock.set(Instant.parse(words[1]));
      case "poll" -> awaitWholePoll();
      case "arm" -> Breakpoints.arm(Breakpoints.Place.valueOf(words[1]));
      case "proceed" -> Breakpoints.proceed(/* withFailure= */ false);
      case "fail" -> Breakpoints.proceed(/* withFailure= */ true);
      case "trigger" -> trigger(words[1]);
      case "scrape" -> {
        return registry.scrape().replaceAll("(?m)^#.*\n", "").strip();
      }
      default -> throw new IllegalArgumentException(words[0]);
    }
    return "";
  }

  /** A poll reads the clock once or twice, so five reads enclose a poll from start to end. */
  private void awaitWholePoll() {
    long target = clock.reads() + 5;
    Polling.until(JobInstance.TIMEOUT, () -> clock.reads() >= target, () -> "a whole poll");
  }

  private void trigger(String method) {
    Runnable run =
        () -> {
          try {
            cronJobs.get(method).run();
          } finally {
            System.out.println("ended " + method);
          }
        };
    var _ = scheduler.schedule(run, Instant.EPOCH);
  }
}

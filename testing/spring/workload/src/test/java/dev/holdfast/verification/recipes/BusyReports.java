package dev.holdfast.verification.recipes;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;

@Service
class BusyReports {
  @Autowired HoldfastTemplate holdfast;

  @Locked(name = "report:#{#id}", waitFor = "0", fallback = "busy")
  public String build(long id) {
    return "Report " + id;
  }

  public String busy(long id) {
    return "Report " + id + " is being built";
  }

  @Locked(name = "report:#{#id}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
  public Optional<String> buildOrEmpty(long id) {
    return Optional.of("Report " + id);
  }

  public String buildWithTemplate(long id) {
    return holdfast
        .lock("report:" + id)
        .waitFor(Duration.ZERO)
        .callOrElse(() -> "Report " + id, () -> busy(id));
  }
}

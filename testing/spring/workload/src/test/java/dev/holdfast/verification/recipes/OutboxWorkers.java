package dev.holdfast.verification.recipes;

import dev.holdfast.Partition;
import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Service;

@Lazy // Its test creates the tables first.
@Service
class OutboxWorkers {
  private final OutboxSender sender;

  OutboxWorkers(HoldfastTemplate holdfast, OutboxSender sender) {
    this.sender = sender;
    holdfast.partitions("outbox", 16).fenced().start(this::relay);
  }

  private void relay(Partition partition) throws InterruptedException {
    while (partition.isActive()) {
      if (!sender.sendNext(partition.index())) { // a @Transactional method of another bean
        partition.sleep(Duration.ofMillis(500));
      }
    }
  }
}

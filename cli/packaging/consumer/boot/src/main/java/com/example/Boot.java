package com.example;

import dev.holdfast.LockClient;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/**
 * Starts the application once for each store address, and acquires a lock with the auto-configured
 * client.
 */
@SpringBootApplication
public class Boot {
  public static void main(String[] addresses) throws Exception {
    for (String address : addresses) {
      try (var context = SpringApplication.run(Boot.class, "--holdfast.url=" + address)) {
        context
            .getBean(LockClient.class)
            .lock("job")
            .run(Duration.ofSeconds(30), lease -> System.out.println(address));
      }
    }
  }
}

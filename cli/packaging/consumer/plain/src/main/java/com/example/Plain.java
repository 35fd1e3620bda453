package com.example;

import dev.holdfast.LockClient;
import java.time.Duration;

/** Acquires a lock in each store whose address is given as an argument. */
public class Plain {
  public static void main(String[] addresses) throws Exception {
    for (String address : addresses) {
      try (LockClient locks = LockClient.connect(address)) {
        locks.lock("job").run(Duration.ofSeconds(30), lease -> System.out.println(address));
      }
    }
  }
}

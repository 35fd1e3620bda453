package com.example;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Random;
import java.util.stream.Collectors;

/** Prints five free loopback ports for the test's servers. */
public class FreePorts {
  // Above the ports of the other tests, and below Linux's ephemeral port range.
  private static final int LOWEST = 30_000;
  private static final int LIMIT = 32_768;

  public static void main(String[] arguments) {
    System.out.println(
        new Random()
            .ints(200, LOWEST, LIMIT)
            .distinct()
            .filter(FreePorts::isFree)
            .limit(5)
            .mapToObj(Integer::toString)
            .collect(Collectors.joining(" ")));
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }
}

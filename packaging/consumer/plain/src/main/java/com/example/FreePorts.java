package com.example;

import java.net.InetAddress;
import java.net.ServerSocket;

/** Prints four free loopback ports for the test's servers. */
public class FreePorts {
  public static void main(String[] arguments) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (var a = new ServerSocket(0, 1, loopback);
        var b = new ServerSocket(0, 1, loopback);
        var c = new ServerSocket(0, 1, loopback);
        var d = new ServerSocket(0, 1, loopback)) {
      System.out.println(
          a.getLocalPort()
              + " "
              + b.getLocalPort()
              + " "
              + c.getLocalPort()
              + " "
              + d.getLocalPort());
    }
  }
}

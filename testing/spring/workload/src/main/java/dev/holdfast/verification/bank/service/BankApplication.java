package dev.holdfast.verification.bank.service;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;

/** One instance of the money transfer service that the bank chaos test runs as a child process. */
@SpringBootApplication
public class BankApplication {

  /** The prefix of the output line that announces the HTTP port. */
  public static final String READY = "ready ";

  /**
   * Starts the service, then reads transfer ids from standard input. Each id is an upper bound:
   * transfers with that id or a lower one may continue from their {@link Breakpoint}.
   */
  public static void main(String[] arguments) throws IOException {
    ApplicationContext context = SpringApplication.run(BankApplication.class, arguments);
    System.out.println(READY + context.getEnvironment().getProperty("local.server.port"));
    BreakpointGate gate = context.getBean(BreakpointGate.class);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      gate.resumeUpTo(Long.parseLong(line));
    }
  }
}

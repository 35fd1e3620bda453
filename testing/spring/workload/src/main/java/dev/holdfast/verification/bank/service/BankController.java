package dev.holdfast.verification.bank.service;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class BankController {

  private static final Logger LOG = LoggerFactory.getLogger(BankController.class);

  private final AccountRepository accounts;
  private final TransferService transfers;
  private final DataSource dataSource;

  BankController(AccountRepository accounts, TransferService transfers, DataSource dataSource) {
    this.accounts = accounts;
    this.transfers = transfers;
    this.dataSource = dataSource;
  }

  /**
   * Performs a transfer. On failure, the response body is the exception's simple class name, which
   * the test client uses to classify the outcome.
   */
  @PostMapping("/transfers")
  ResponseEntity<String> transfer(TransferRequest request) {
    try {
      // With spring.jpa.open-in-view, these reads put both accounts in the persistence context
      // before their locks are acquired.
      if (accounts.findById(request.payer()).isEmpty()
          || accounts.findById(request.payee()).isEmpty()) {
        return ResponseEntity.notFound().build();
      }
      transfers.transfer(request);
      return ResponseEntity.ok().build();
    } catch (RuntimeException e) {
      LOG.info("{} failed", request, e);
      return ResponseEntity.internalServerError().body(e.getClass().getSimpleName());
    }
  }

  @GetMapping("/connections-in-use")
  int connectionsInUse() throws SQLException {
    return dataSource.unwrap(HikariDataSource.class).getHikariPoolMXBean().getActiveConnections();
  }
}

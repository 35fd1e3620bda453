package com.example.wallet;

import dev.holdfast.spring.Locked;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class Wallets {

  private final JdbcTemplate jdbc;

  public Wallets(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  /**
   * Books a payment unless it would overdraw the wallet. The lock keeps other instances from paying
   * between the check and the booking; if this instance loses it, the transaction is rolled back.
   */
  @Locked(name = "wallet:#{#wallet}", fenced = true)
  @Transactional
  public boolean pay(String wallet, long cents) {
    if (cents <= 0) {
      throw new IllegalArgumentException("The amount must be positive: " + cents);
    }
    long balance =
        jdbc.queryForObject(
            "SELECT coalesce(sum(cents), 0) FROM booking WHERE wallet = ?", Long.class, wallet);
    if (balance < cents) {
      return false;
    }
    jdbc.update("INSERT INTO booking (wallet, cents) VALUES (?, ?)", wallet, -cents);
    return true;
  }
}

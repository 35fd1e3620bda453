package dev.holdfast.verification.recipes;

import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class OutboxSender {
  @Autowired JdbcTemplate jdbc;

  @Transactional
  public boolean sendNext(int partition) {
    String oldest = "SELECT id FROM outbox WHERE part = ? ORDER BY id LIMIT 10";
    List<Long> batch = jdbc.queryForList(oldest, Long.class, partition);
    for (long id : batch) {
      jdbc.update("INSERT INTO sent VALUES (?)", id);
      jdbc.update("DELETE FROM outbox WHERE part = ? AND id = ?", partition, id);
    }
    return !batch.isEmpty();
  }
}

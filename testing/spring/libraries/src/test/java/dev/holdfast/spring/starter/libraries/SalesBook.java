package dev.holdfast.spring.starter.libraries;

import dev.holdfast.spring.Locked;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// Quoted in docs/recipes.md.
@Service
class SalesBook {
  @Autowired JdbcTemplate jdbc;

  @Locked(names = "product:#{#sales.![key()]}", fenced = true)
  @Transactional
  public void apply(List<ConsumerRecord<String, String>> sales) {
    for (var sale : sales) {
      if (recordIfNew(sale)) {
        String query = "SELECT stock FROM product WHERE id = ?";
        int stock = jdbc.queryForObject(query, int.class, sale.key());
        int left = stock - Integer.parseInt(sale.value());
        jdbc.update("UPDATE product SET stock = ? WHERE id = ?", left, sale.key());
      }
    }
  }

  private boolean recordIfNew(ConsumerRecord<?, ?> sale) {
    Object[] id = {sale.timestamp(), sale.topic(), sale.partition(), sale.offset()};
    String query =
        "SELECT COUNT(*) FROM counted_sale"
            + " WHERE sent_millis = ? AND topic = ? AND partition_no = ? AND offset_no = ?";
    if (jdbc.queryForObject(query, int.class, id) > 0) {
      return false;
    }
    jdbc.update("INSERT INTO counted_sale VALUES (?, ?, ?, ?)", id);
    return true;
  }
}

package dev.holdfast.spring.starter.libraries;

import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.stereotype.Component;

// Quoted in docs/recipes.md.
@Component
class SalesListener {
  @Autowired SalesBook book;

  @KafkaListener(
      topics = "sales",
      groupId = "stock",
      batch = "true",
      containerFactory = "salesContainers",
      properties = "enable.auto.commit=false")
  void onSales(List<ConsumerRecord<String, String>> sales) {
    if (!sales.isEmpty()) { // an empty list of names is an error
      book.apply(sales);
    }
  }
}

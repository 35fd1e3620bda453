package dev.holdfast.verification.recipes;

import dev.holdfast.spring.Locked;
import java.time.LocalDate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class RoomBookings {
  @Autowired JdbcTemplate jdbc;

  @Locked("room:#{#room}")
  @Transactional
  public boolean book(long room, LocalDate from, LocalDate to) {
    String overlaps = "SELECT count(*) FROM booking WHERE room = ? AND ends > ? AND starts < ?";
    return jdbc.queryForObject(overlaps, Long.class, room, from, to) == 0
        && jdbc.update("INSERT INTO booking VALUES (?, ?, ?)", room, from, to) == 1;
  }
}

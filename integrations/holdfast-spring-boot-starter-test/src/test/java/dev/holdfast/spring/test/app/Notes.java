package dev.holdfast.spring.test.app;

import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Access to the note table, through JPA or JDBC, depending on what the Spring Boot test slice
 * provides.
 */
public interface Notes {

  void add();

  long count();

  /** Leaves flushing to JPA, as applications do. */
  class Jpa implements Notes {

    private final NoteRepository repository;

    Jpa(NoteRepository repository) {
      this.repository = repository;
    }

    @Override
    public void add() {
      repository.save(new Note());
    }

    @Override
    public long count() {
      return repository.count();
    }
  }

  /** Needs only the data source, which every slice has. */
  class Jdbc implements Notes {

    private final JdbcTemplate jdbc;

    Jdbc(DataSource source) {
      jdbc = new JdbcTemplate(source);
      jdbc.execute("CREATE TABLE note (id UUID PRIMARY KEY)");
    }

    @Override
    public void add() {
      jdbc.update("INSERT INTO note VALUES (?)", UUID.randomUUID());
    }

    @Override
    public long count() {
      return jdbc.queryForObject("SELECT COUNT(*) FROM note", Long.class);
    }
  }
}

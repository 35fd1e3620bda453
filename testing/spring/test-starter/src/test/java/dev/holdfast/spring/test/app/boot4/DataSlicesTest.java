package dev.holdfast.spring.test.app.boot4;

import dev.holdfast.spring.test.app.Notes;
import dev.holdfast.spring.test.app.TransactionalTestContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.mybatis.spring.boot.test.autoconfigure.MybatisTest;
import org.springframework.boot.data.jdbc.test.autoconfigure.DataJdbcTest;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.boot.jooq.test.autoconfigure.JooqTest;
import org.springframework.context.annotation.Import;

/** The data test slices of Spring Boot 4, whose annotations are in different packages in Boot 3. */
@Tag("slow")
class DataSlicesTest {

  @Nested
  @DataJpaTest(showSql = false)
  @Import(Notes.Jpa.class)
  class DataJpaSlice extends TransactionalTestContract {}

  @Nested
  @JdbcTest
  @Import(Notes.Jdbc.class)
  class JdbcSlice extends TransactionalTestContract {}

  @Nested
  @DataJdbcTest
  @Import(Notes.Jdbc.class)
  class DataJdbcSlice extends TransactionalTestContract {}

  @Nested
  @JooqTest
  @Import(Notes.Jdbc.class)
  class JooqSlice extends TransactionalTestContract {}

  @Nested
  @MybatisTest
  @Import(Notes.Jdbc.class)
  class MybatisSlice extends TransactionalTestContract {}
}

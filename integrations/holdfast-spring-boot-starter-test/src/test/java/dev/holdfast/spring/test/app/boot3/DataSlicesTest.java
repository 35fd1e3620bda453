package dev.holdfast.spring.test.app.boot3;

import dev.holdfast.spring.test.app.Notes;
import dev.holdfast.spring.test.app.TransactionalTestContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.mybatis.spring.boot.test.autoconfigure.MybatisTest;
import org.springframework.boot.test.autoconfigure.data.jdbc.DataJdbcTest;
import org.springframework.boot.test.autoconfigure.jdbc.JdbcTest;
import org.springframework.boot.test.autoconfigure.jooq.JooqTest;
import org.springframework.boot.test.autoconfigure.orm.jpa.DataJpaTest;
import org.springframework.context.annotation.Import;

/** The data test slices of Spring Boot 3, whose annotations are in different packages in Boot 4. */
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

package dev.holdfast.spring.test.app;

import org.junit.jupiter.api.Tag;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

@Tag("slow")
@SpringBootTest(properties = "spring.data.jdbc.repositories.enabled=false")
@Transactional
@Import(Notes.Jpa.class)
class TransactionalSpringBootTest extends TransactionalTestContract {}

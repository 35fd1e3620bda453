package dev.holdfast.spring.test.app;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.util.UUID;

@Entity
public class Note {

  @Id UUID id = UUID.randomUUID();
}

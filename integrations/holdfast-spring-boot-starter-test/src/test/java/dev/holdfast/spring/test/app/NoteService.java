package dev.holdfast.spring.test.app;

import dev.holdfast.spring.Locked;
import org.springframework.transaction.annotation.Transactional;

/** Each method adds a note and then runs the test's check, still under its lock. */
public class NoteService {

  static final String LOCK = "notes";

  private final Notes notes;

  NoteService(Notes notes) {
    this.notes = notes;
  }

  @Locked(name = LOCK)
  @Transactional
  public void addLocked(Runnable check) {
    notes.add();
    check.run();
  }

  @Locked(name = LOCK, fenced = true)
  @Transactional
  public void addFenced(Runnable check) {
    notes.add();
    check.run();
  }
}

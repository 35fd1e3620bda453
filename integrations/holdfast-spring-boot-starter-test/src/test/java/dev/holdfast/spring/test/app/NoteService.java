package dev.holdfast.spring.test.app;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.OnLost;
import org.springframework.transaction.annotation.Transactional;

/** A method that takes the test's check runs it under its lock, after adding any note. */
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

  @Locked(name = LOCK, onLost = OnLost.INTERRUPT)
  public void runInterruptibly(Runnable check) {
    check.run();
  }

  @Locked(name = LOCK, fenced = true, release = Locked.Release.AFTER_TRANSACTION)
  @Transactional
  public void addAndKeepLock() {
    notes.add();
  }

  @Locked(name = LOCK, fenced = true)
  @Transactional
  public void addFenced(Runnable check) {
    notes.add();
    check.run();
  }
}

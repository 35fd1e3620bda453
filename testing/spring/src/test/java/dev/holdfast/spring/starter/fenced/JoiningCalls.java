package dev.holdfast.spring.starter.fenced;

import static dev.holdfast.spring.Locked.Release.AFTER_TRANSACTION;

import dev.holdfast.spring.Locked;
import java.util.List;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Like {@link Calls}, with locks that last until the caller's transaction ends. */
class JoiningCalls {

  @Locked(name = "#{#id}", release = AFTER_TRANSACTION, waitFor = "2m")
  @Transactional
  public void unfenced(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", release = AFTER_TRANSACTION, onLost = Locked.OnLost.LOG)
  @Transactional
  public void withOnLostLog(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", release = AFTER_TRANSACTION, fenced = true, waitFor = "2m")
  @Transactional
  public void fenced(String id, Runnable work) {
    work.run();
  }

  @Locked(names = "#{#ids}", release = AFTER_TRANSACTION, fenced = true)
  @Transactional
  public void fencedAll(List<String> ids, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", waitFor = "2m")
  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void requiresNew(String id, Runnable work) {
    work.run();
  }
}

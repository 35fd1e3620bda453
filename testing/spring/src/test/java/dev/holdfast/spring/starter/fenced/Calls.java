package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.Locked;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * A bean with one method for each combination of {@code @Locked} and {@code @Transactional} options
 * under test. Each method locks {@code id} and runs the test's {@code work}, if any. {@code
 * programmatic} declares no transaction, so that the work can start its own.
 */
class Calls {
  @Locked(name = "#{#id}", fenced = true, waitFor = "2m")
  @Transactional
  public void transactional(Object id, Runnable work) {
    work.run();
  }

  @Locked(names = "#{#ids}", fenced = true, waitFor = "2m")
  @Transactional
  public void several(Object ids, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true, waitFor = "2m")
  public void programmatic(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true)
  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void requiresNew(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true)
  @Transactional(readOnly = true)
  public void readOnly(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true, mode = Locked.Mode.READ)
  @Transactional
  public void shared(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true, onLost = Locked.OnLost.LOG)
  @Transactional
  public void withOnLostLog(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true)
  @Transactional
  @Async
  public void async(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true, mode = Locked.Mode.READ)
  public void sharedWithoutTransaction(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", fenced = true, waitFor = "1s")
  @Transactional
  public void shortWait(String id, Runnable work) {
    work.run();
  }

  @Locked(name = "#{#id}", waitFor = "0")
  public void withoutWaiting(String id) {}

  @Locked("#{#id}")
  public void unfenced(String id, Runnable work) {
    work.run();
  }
}

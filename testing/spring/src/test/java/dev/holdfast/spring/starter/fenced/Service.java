package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.Locked;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * One method for each kind of {@code @Transactional} declaration; each runs the test's {@code
 * work}. The subclasses lock these methods without fencing ({@code Plain}) and with it ({@code
 * Fenced}), or leave that to a {@link Front} ({@code Unlocked}).
 */
abstract class Service {

  static class Unlocked extends Service {}

  @Locked("#{#id}")
  static class Plain extends Service {}

  @Locked(name = "#{#id}", fenced = true)
  static class Fenced extends Service {}

  public void undeclared(String id, Runnable work) {
    work.run();
  }

  @Transactional
  public void required(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void requiresNew(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.NESTED)
  public void nested(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.SUPPORTS)
  public void supports(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  public void notSupported(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.NEVER)
  public void never(String id, Runnable work) {
    work.run();
  }

  @Transactional(propagation = Propagation.MANDATORY)
  public void mandatory(String id, Runnable work) {
    work.run();
  }

  @Transactional(readOnly = true)
  public void readOnly(String id, Runnable work) {
    work.run();
  }

  @Transactional(isolation = Isolation.REPEATABLE_READ)
  public void repeatableRead(String id, Runnable work) {
    work.run();
  }

  @Transactional(timeout = 1)
  public void timed(String id, Runnable work) {
    work.run();
  }
}

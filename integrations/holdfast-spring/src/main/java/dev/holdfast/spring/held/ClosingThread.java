package dev.holdfast.spring.held;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Ends the protection of the holds of the thread that closes the application. It goes on to run the
 * beans' destroy methods, whose writes must not fail when the client's close ends those holds.
 */
public record ClosingThread(ApplicationContext context)
    implements ApplicationListener<ContextClosedEvent> {

  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext().equals(context)) {
      ThreadLocks.current().holdGuards.dismissAll();
    }
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }
}

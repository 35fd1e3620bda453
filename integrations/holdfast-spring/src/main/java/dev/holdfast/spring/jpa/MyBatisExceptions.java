package dev.holdfast.spring.jpa;

import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.PartialCommitException;
import java.lang.reflect.Proxy;
import org.apache.ibatis.reflection.MetaObject;
import org.apache.ibatis.reflection.SystemMetaObject;
import org.jspecify.annotations.Nullable;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.support.SqlSessionDaoSupport;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.support.PersistenceExceptionTranslator;

/**
 * Lets MyBatis's callers catch a fence's exception itself, by giving each template another
 * translator. Mappers get no proxy, because MyBatis-Plus inspects their invocation handlers.
 */
public final class MyBatisExceptions implements BeanPostProcessor, PriorityOrdered {

  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, @Nullable String name) {
    if (bean instanceof SqlSessionDaoSupport dao) { // Also the factory of a scanned mapper.
      SqlSessionTemplate template = unwrapping(dao.getSqlSessionTemplate());
      if (template != null) {
        dao.setSqlSessionTemplate(template);
      }
    } else if (Proxy.isProxyClass(bean.getClass())
        && Proxy.getInvocationHandler(bean).getClass().getName().endsWith("MapperProxy")) {
      MetaObject handler = SystemMetaObject.forObject(Proxy.getInvocationHandler(bean));
      SqlSessionTemplate template =
          handler.hasGetter("sqlSession") ? unwrapping(handler.getValue("sqlSession")) : null;
      return template == null ? bean : template.getMapper(bean.getClass().getInterfaces()[0]);
    }
    SqlSessionTemplate template = unwrapping(bean);
    return template == null ? bean : template;
  }

  /** A copy with our translator; null if it has one, or is a subclass, a mock or no template. */
  private static @Nullable SqlSessionTemplate unwrapping(@Nullable Object session) {
    return session instanceof SqlSessionTemplate it
            && it.getClass() == SqlSessionTemplate.class
            && it.getSqlSessionFactory() != null
            && !(it.getPersistenceExceptionTranslator() instanceof Translator)
        ? new SqlSessionTemplate(
            it.getSqlSessionFactory(),
            it.getExecutorType(),
            new Translator(it.getPersistenceExceptionTranslator()))
        : null;
  }

  private record Translator(@Nullable PersistenceExceptionTranslator others)
      implements PersistenceExceptionTranslator {
    @Override
    public @Nullable DataAccessException translateExceptionIfPossible(RuntimeException wrapper) {
      for (Throwable cause = wrapper; cause != null; cause = cause.getCause()) {
        if (cause instanceof FencedRollbackException
            || cause instanceof PartialCommitException
            || cause instanceof LockNotAcquiredException
            || cause instanceof LockLostException
            || cause instanceof LockedDeclarationException) {
          throw (RuntimeException) cause;
        }
      }
      return others == null ? null : others.translateExceptionIfPossible(wrapper);
    }
  }
}

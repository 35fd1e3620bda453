package dev.holdfast.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Reduces a store's contract suite to a {@linkplain ContractSample sample} in shallower runs. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface SampledBelow {

  /** The first depth at which all contracts run. */
  Depth value();
}

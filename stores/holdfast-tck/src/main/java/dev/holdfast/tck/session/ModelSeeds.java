package dev.holdfast.tck.session;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Provides the seeds for the model comparisons. There are 16, unless the suite's configuration
 * parameter {@code tck.modelSeeds} sets another number. {@code -Dseeds=N} scales that by N / 300,
 * as it does for the simulations.
 */
final class ModelSeeds implements ArgumentsProvider {

  @Override
  public Stream<Arguments> provideArguments(
      ParameterDeclarations parameters, ExtensionContext context) {
    int seeds = context.getConfigurationParameter("tck.modelSeeds", Integer::valueOf).orElse(16);
    return IntStream.rangeClosed(1, Math.max(1, seeds * Integer.getInteger("seeds", 300) / 300))
        .mapToObj(Arguments::of);
  }
}

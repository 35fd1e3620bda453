package dev.holdfast.tck.session;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Provides the seeds for the model comparisons. The number of seeds is 16, or the value of the
 * suite's configuration parameter {@code tck.modelSeeds}. {@code -Dseeds=N} multiplies the number
 * by N / 300, so it scales with the simulations, which default to 300 seeds.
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

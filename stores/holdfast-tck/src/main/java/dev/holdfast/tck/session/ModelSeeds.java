package dev.holdfast.tck.session;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Provides the random seeds for the tests that compare a store with the {@link ReferenceModel}. The
 * number of seeds is 16, or the value of the suite's configuration parameter {@code
 * tck.modelSeeds}.
 *
 * <p>The system property {@code seeds} sets the number of seeds for the simulation tests, 300 by
 * default. It scales this number by the same factor, so {@code -Dseeds=600} doubles it.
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

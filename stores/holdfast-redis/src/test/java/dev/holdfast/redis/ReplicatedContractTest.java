package dev.holdfast.redis;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.SessionContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

/**
 * Runs the store contract tests with {@code minReplicas=1}. {@code ModelContract}, which compares
 * the store with a reference model, is excluded: it expects an immediate notification of every
 * grant, whereas here a grant that is released before the replicas confirm it is never delivered.
 */
@SessionContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.RedisUnderTest$Replicated")
@ExcludeClassNamePatterns(".*\\.ModelContract")
class ReplicatedContractTest {}

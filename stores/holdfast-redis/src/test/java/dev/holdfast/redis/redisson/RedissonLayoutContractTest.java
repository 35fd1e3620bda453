package dev.holdfast.redis.redisson;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.ExcludeClassNamePatterns;

@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.redis.redisson.RedissonLayoutUnderTest")
// The excluded contracts expect a grant to report that there are no waiters, but Redisson's waiters
// cannot be observed.
@ExcludeClassNamePatterns(".*\\.(Queue|Request)Contract")
class RedissonLayoutContractTest {}

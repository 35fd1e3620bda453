package dev.holdfast.etcd;

import dev.holdfast.tck.ConcurrentContracts;
import dev.holdfast.tck.StoreContracts;
import dev.holdfast.tck.StoreUnderTest;
import org.junit.platform.suite.api.ConfigurationParameter;
import org.junit.platform.suite.api.IncludePackages;

/** The part of the contracts that is about locks, in the layout that other programs share. */
@StoreContracts
@ConcurrentContracts
@ConfigurationParameter(
    key = StoreUnderTest.PARAMETER,
    value = "dev.holdfast.etcd.EtcdUnderTest$SharedLayout")
@IncludePackages("dev.holdfast.tck.lock")
class ConcurrencyLockContractTest {}

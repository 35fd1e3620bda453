<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.holdfast</groupId>
    <artifactId>holdfast-parent</artifactId>
    <version>1.0.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>holdfast-redis</artifactId>

  <name>Holdfast Redis</name>
  <description>The Redis and Redlock lock stores</description>

  <properties>
    <doclint.packages>dev.holdfast.redis</doclint.packages>
    <automatic.module.name>dev.holdfast.redis</automatic.module.name>
    <downgrade.skip>false</downgrade.skip>
    <injected.time.skip>false</injected.time.skip>
    <!-- Its tests wait most of the time. -->
    <test.forks>3</test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-core</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-reactor</artifactId>
    </dependency>
    <dependency>
      <!-- Its Netty is not excluded: an application may select Lettuce 7, which needs Netty 4.2. -->
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <version>${lettuce.version}</version>
      <exclusions>
        <exclusion>
          <groupId>io.projectreactor</groupId>
          <artifactId>reactor-core</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <!-- After Lettuce, so that Maven prefers Lettuce's Netty. Gradle takes the higher version. -->
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-tck</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- What dev/mutate changes, and the fast tests that should notice. -->
      <id>mutants</id>
      <activation>
        <property>
          <name>mutate.holdfast-redis</name>
        </property>
      </activation>
      <properties>
        <pit.skip>false</pit.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <targetClasses>
                <param>dev.holdfast.redis.redlock.QuorumVotes</param>
                <param>dev.holdfast.redis.redlock.QuorumAcquire</param>
                <param>dev.holdfast.redis.redlock.QuorumExtend</param>
                <param>dev.holdfast.redis.redlock.LeaseValidity</param>
                <param>dev.holdfast.redis.redlock.LeaseKeys</param>
              </targetClasses>
              <targetTests>
                <param>dev.holdfast.redis.redlock.QuorumVotesTest</param>
                <param>dev.holdfast.redis.simulation.RedlockVotingTest</param>
                <param>dev.holdfast.redis.simulation.RedlockValidityTest</param>
                <param>dev.holdfast.redis.simulation.RedlockReleaseTest</param>
                <param>dev.holdfast.redis.simulation.RedlockRenewalTest</param>
                <param>dev.holdfast.redis.simulation.PlainExtensionTest</param>
              </targetTests>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

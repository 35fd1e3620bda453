<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.holdfast</groupId>
    <artifactId>holdfast-parent</artifactId>
    <version>1.0.0-SNAPSHOT</version>
  </parent>

  <artifactId>holdfast-core</artifactId>

  <name>Holdfast core</name>
  <description>The API, the engine, the store SPI and the in-process store</description>

  <properties>
    <doclint.packages>dev.holdfast,dev.holdfast.spi,dev.holdfast.memory</doclint.packages>
    <injected.time.skip>false</injected.time.skip>
    <legacyMode>false</legacyMode>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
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
          <name>mutate.holdfast-core</name>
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
                <param>dev.holdfast.engine.session.LeaseClock</param>
                <param>dev.holdfast.engine.session.SessionRenewer</param>
                <param>dev.holdfast.engine.queue.LeaseExtension</param>
              </targetClasses>
              <targetTests>
                <param>dev.holdfast.engine.safety.LeaseTimeTest</param>
                <param>dev.holdfast.engine.safety.SessionValidityTest</param>
                <param>dev.holdfast.engine.session.LeaseClockTest</param>
                <param>dev.holdfast.engine.session.SessionRenewerTest</param>
              </targetTests>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

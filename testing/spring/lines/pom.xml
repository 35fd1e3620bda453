<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!--
    Runs compiled tests of holdfast-spring, boot3 or boot4, and the test starter on older lines of
    Spring Boot. The oldest line runs those that docs/internals/README.md lists for other
    libraries' internals. This module has no parent, whose library versions would replace those that
    the line manages.
  -->
  <groupId>dev.holdfast</groupId>
  <artifactId>lines</artifactId>
  <version>1.0.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>Holdfast on older lines of Spring Boot</name>
  <description>Runs tests of the starters with each line's own libraries; not published</description>

  <modules>
    <module>3.4</module>
  </modules>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
    <!-- Each line sets its version and the phase, and may add tests. -->
    <spring-boot.version>3.5.16</spring-boot.version>
    <line.phase>none</line.phase>
    <line.tests>LinkageTest</line.tests>
    <!-- The lines of Boot 4 replace these. -->
    <line.starter>holdfast-spring-boot3-starter</line.starter>
    <line.module>boot3</line.module>
    <junit.version>5.12.2</junit.version>
    <mybatis-spring.version>3.0.5</mybatis-spring.version>
    <test.jdk>${java.home}</test.jdk>
    <test.pages/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <!-- The tests are compiled against these three. -->
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>3.27.7</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>4.4.1</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>${spring-boot.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>${line.starter}</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-spring-boot-starter-test</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>${line.module}</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-guard</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-spring</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-spring-boot-starter-test</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
    </dependency>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-testing</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-actuator</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-data-jpa</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-data-redis</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-test</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-tracing-test</artifactId>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>org.mariadb.jdbc</groupId>
      <artifactId>mariadb-java-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.tomcat</groupId>
      <artifactId>tomcat-jdbc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-dbcp2</artifactId>
    </dependency>
    <dependency>
      <groupId>org.mybatis</groupId>
      <artifactId>mybatis</artifactId>
      <version>3.6.0</version>
    </dependency>
    <dependency>
      <groupId>org.mybatis</groupId>
      <artifactId>mybatis-spring</artifactId>
      <version>${mybatis-spring.version}</version>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
    </dependency>
    <dependency>
      <groupId>io.r2dbc</groupId>
      <artifactId>r2dbc-spi</artifactId>
    </dependency>
    <dependency>
      <groupId>org.springframework.retry</groupId>
      <artifactId>spring-retry</artifactId>
    </dependency>
    <dependency>
      <groupId>org.redisson</groupId>
      <artifactId>redisson</artifactId>
      <version>3.27.2</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <jvm>${test.jdk}/bin/java</jvm>
          <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${test.pages}</argLine>
          <runOrder>alphabetical</runOrder>
          <failIfNoTests>true</failIfNoTests>
          <systemPropertyVariables>
            <h2.bindAddress>127.0.0.1</h2.bindAddress>
          </systemPropertyVariables>
          <properties>
            <configurationParameters>
              junit.jupiter.execution.timeout.default = 120 s
            </configurationParameters>
          </properties>
        </configuration>
        <executions>
          <execution>
            <id>spring</id>
            <phase>${line.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <dependenciesToScan>dev.holdfast:holdfast-spring:test-jar</dependenciesToScan>
              <classpathDependencyExcludes>
                <exclude>dev.holdfast:${line.module}</exclude>
                <exclude>dev.holdfast:holdfast-spring-boot-starter-test:test-jar</exclude>
              </classpathDependencyExcludes>
              <test>
                CachedRowsTest, CircularReferenceTest, RetriedCallsTest, StaleSnapshotTest,
                UnproxiedMethodsTest, PartitionsLifecycleTest#member_*
              </test>
            </configuration>
          </execution>
          <execution>
            <id>starter</id>
            <phase>${line.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <dependenciesToScan>dev.holdfast:${line.module}:test-jar</dependenciesToScan>
              <classpathDependencyExcludes>
                <exclude>dev.holdfast:holdfast-spring-boot-starter-test</exclude>
                <exclude>org.springframework.data:spring-data-jpa</exclude>
              </classpathDependencyExcludes>
              <test>
                ActuatorTest, LinkageTest, OpenInViewTest, RedisClientTest#jedisApplication*,
                RedisTopologiesTest, SslBundleTest, SqlStoreTest$Postgresql#waiters*+jdbcUrl*,
                StoreReportTest#ignoredDatabase*, HoldfastTemplateTest#lostLock*+destroy*,
                CallersTransactionTest$PostgresqlJdbc#callFromACommitCallback*, ${line.tests}
              </test>
            </configuration>
          </execution>
          <execution>
            <id>test-starter</id>
            <phase>${line.phase}</phase>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <dependenciesToScan>dev.holdfast:holdfast-spring-boot-starter-test:test-jar</dependenciesToScan>
              <classpathDependencyExcludes>
                <exclude>dev.holdfast:${line.module}</exclude>
                <exclude>org.springframework.data:spring-data-redis</exclude>
                <exclude>org.springframework.boot:spring-boot-actuator*</exclude>
                <exclude>org.springframework:spring-web*</exclude>
              </classpathDependencyExcludes>
              <test>
                EntityWarningsTest, MemoryLocksTest, MockedBeansTest, StrictTestTransactionTest,
                TransactionalSpringBootTest
              </test>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Each line runs a fixed list, which -Dtest cannot narrow. -->
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
    <profile>
      <!-- CI runs only the oldest line. -->
      <id>full</id>
      <activation>
        <property>
          <name>depth</name>
          <value>full</value>
        </property>
      </activation>
      <modules>
        <module>3.5</module>
        <module>4.0</module>
        <module>4.1</module>
      </modules>
    </profile>
  </profiles>
</project>

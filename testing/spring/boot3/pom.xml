<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.holdfast</groupId>
    <artifactId>spring</artifactId>
    <version>1.0.0-SNAPSHOT</version>
  </parent>

  <artifactId>boot3</artifactId>

  <name>Holdfast on Spring Boot 3</name>
  <description>Tests applications that use the Boot 3 starter; not published</description>

  <properties>
    <spring-boot.version>${spring-boot3.version}</spring-boot.version>
    <!-- boot4 has Redisson 4. -->
    <redisson.version>3.27.2</redisson.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.holdfast</groupId>
      <artifactId>holdfast-spring-boot3-starter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.data</groupId>
      <artifactId>spring-data-redis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-actuator-autoconfigure</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mybatis</groupId>
      <artifactId>mybatis-spring</artifactId>
      <version>${mybatis-spring-boot3.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.liquibase</groupId>
      <artifactId>liquibase-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework</groupId>
      <artifactId>spring-orm</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.hibernate.orm</groupId>
      <artifactId>hibernate-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.retry</groupId>
      <artifactId>spring-retry</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.r2dbc</groupId>
      <artifactId>r2dbc-spi</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <systemPropertyVariables>
            <generated.size>CI</generated.size>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- CI runs a selection here, because boot4 has the same tests. -->
      <id>ci</id>
      <activation>
        <property>
          <name>depth</name>
          <value>ci</value>
        </property>
      </activation>
      <properties>
        <surefire.includes>
          **/boot3/*Test, ActuatorTest, GetLockPostgresqlTest, LinkageTest, PausedProcessTest,
          RedissonBeanTest
        </surefire.includes>
      </properties>
    </profile>
    <profile>
      <!-- What depends on the version of Spring or Hibernate; the contracts on one database. -->
      <id>full</id>
      <activation>
        <property>
          <name>depth</name>
          <value>full</value>
        </property>
      </activation>
      <properties>
        <test>
          **/boot3/*Test, **/starter/*Test, **/calls/*Test, **/getlock/*Test, **/jpa/*Test,
          **/defaults/*Test,
          !PausedJobsTest, CallersTransactionTest$Postgresql*, EquivalenceTest$PostgresqlJpa,
          FencingTest$Postgresql*, SqlStoreTest$Postgresql, GeneratedEquivalencePostgresqlTest,
          DataSourceBeansTest, DataSourcesTest, FencingStartupTest, LateWorkTest, MigrationsTest,
          ReportedOutcomeTest, RoutingTest, SqlOperationTest, SqlStartupTest, TenantProviderTest
        </test>
      </properties>
    </profile>
    <profile>
      <!-- Every test. This must follow the profile that it overrides. -->
      <id>search</id>
      <activation>
        <property>
          <name>search</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <test/>
      </properties>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.holdfast</groupId>
    <artifactId>lines</artifactId>
    <version>1.0.0-SNAPSHOT</version>
  </parent>

  <artifactId>boot3.4</artifactId>
  <packaging>pom</packaging>

  <name>Holdfast on Spring Boot 3.4</name>

  <properties>
    <spring-boot.version>3.4.4</spring-boot.version>
    <line.phase>test</line.phase>
    <!-- This line has the oldest of other libraries' internals. -->
    <line.tests>
      CollectionRefreshTest, EntityRefreshTest, FencingTest$PostgresqlJpa, HibernateActivationTest,
      DataSourcesTest#poolSettings*+poolsOnAnother*+credentialsAdapter*,
      PausedJobsTest#twoInstances*, RedisClientTest#reactiveApplication*, RedissonBeanTest,
      SpringRetryTest
    </line.tests>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>test-starter</id>
            <configuration>
              <systemPropertyVariables>
                <!-- Otherwise Mockito cannot mock a class of Java 25 with this Byte Buddy. -->
                <net.bytebuddy.experimental>true</net.bytebuddy.experimental>
              </systemPropertyVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

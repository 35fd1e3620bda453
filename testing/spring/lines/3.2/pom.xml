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

  <artifactId>boot3.2</artifactId>
  <packaging>pom</packaging>

  <name>Holdfast on Spring Boot 3.2</name>

  <properties>
    <!-- The first release: later ones need fewer of our fallbacks for Lettuce and Hibernate. -->
    <spring-boot.version>3.2.0</spring-boot.version>
    <line.phase>test</line.phase>
    <!-- Only this line has Hibernate before 6.6. It also has the oldest of other internals. -->
    <line.tests>
      CollectionRefreshTest, EntityRefreshTest, FencingTest$PostgresqlJpa, HibernateActivationTest,
      DataSourcesTest#poolSettings*+poolsOnAnother*+credentialsAdapter*,
      PausedJobsTest#twoInstances*, RedisClientTest#reactiveApplication*, RedissonBeanTest,
      SpringRetryTest
    </line.tests>
  </properties>
</project>

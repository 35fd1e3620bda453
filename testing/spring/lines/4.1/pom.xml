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

  <artifactId>boot4.1</artifactId>
  <packaging>pom</packaging>

  <name>Holdfast on Spring Boot 4.1</name>

  <properties>
    <spring-boot.version>4.1.3</spring-boot.version>
    <line.phase>test</line.phase>
    <line.starter>holdfast-spring-boot-starter</line.starter>
    <line.module>boot4</line.module>
    <junit.version>6.1.3</junit.version>
    <mybatis-spring.version>4.0.0</mybatis-spring.version>
    <line.tests>
      CollectionRefreshTest, EntityRefreshTest, FencingTest$PostgresqlJpa, HibernateActivationTest
    </line.tests>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <!-- Boot 4 does not manage it. -->
        <groupId>org.springframework.retry</groupId>
        <artifactId>spring-retry</artifactId>
        <version>2.0.13</version>
      </dependency>
    </dependencies>
  </dependencyManagement>
</project>

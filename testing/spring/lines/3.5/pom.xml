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

  <artifactId>boot3.5</artifactId>
  <packaging>pom</packaging>

  <name>Holdfast on Spring Boot 3.5</name>

  <properties>
    <spring-boot.version>3.5.16</spring-boot.version>
    <line.phase>test</line.phase>
  </properties>
</project>

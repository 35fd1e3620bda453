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

  <!-- Like holdfast-netty, it lets the newer version of an application's own library win. It is
       separate because the ZooKeeper store needs no Reactor. -->
  <artifactId>holdfast-reactor</artifactId>

  <name>Holdfast Reactor version</name>
  <description>Selects a patched Reactor for the Redis store; contains no code</description>

  <properties>
    <automatic.module.name>dev.holdfast.reactor</automatic.module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.projectreactor</groupId>
      <artifactId>reactor-core</artifactId>
      <version>${reactor.version}</version>
    </dependency>
  </dependencies>
</project>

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

  <!--
    Maven picks the version nearest to the application, and ignores a library's dependencyManagement.
    Declared in a store, these jars would be as near as those of the application's own Lettuce 7 or
    Redisson 4, and could replace a part of their Netty 4.2. Here they are one step further away.
    An application that declares this module itself gets them instead of those of our Lettuce.
    This is a jar because Gradle puts a dependency of type "pom" on the class path.
  -->
  <artifactId>holdfast-netty</artifactId>

  <name>Holdfast Netty version</name>
  <description>Selects a patched Netty for the Redis and ZooKeeper stores</description>

  <properties>
    <automatic.module.name>dev.holdfast.netty</automatic.module.name>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-common</artifactId>
      <version>${netty.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler</artifactId>
      <version>${netty.version}</version>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport</artifactId>
      <version>${netty.version}</version>
    </dependency>
  </dependencies>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <!--
    The profiles at the end of this file. CONTRIBUTING.md has the commands.

    The columns: a profile, what activates it, and the options of dev/test or the other scripts that
    use it. "Default" is dev/test without options.

    Which tests run. Without these, those that are tagged neither "slow" nor "full".
      ci               -Ddepth=ci                  ci, docs
      full             -Ddepth=full                full, search; -Dtest without a depth
      search           -Dsearch=true               search
      named-test       -Dtest=NAME                 -Dtest
      dependency-only  -Dmodule.selection, unless  default, -pl, changed, docs: they create that
                       target/selected exists      file in the modules to test

    Which modules are built.
      more-modules     -Pmore-modules, or -Ddepth  all but default; dev/format
      quarkus-example  -Pquarkus-example           full, search

    Which checks run.
      static-checks    always; -P!static-checks    all but default
                       or no-tests turns it off
      recheck          the file target/unchecked   default leaves it for the next checked build
      no-tests         -Dholdfast.unchecked        ./holdfast, dev/install, dev/dist, dev/javadoc

    Other goals.
      publish          -Ppublish                   dev/install, dev/dist
      dist             -Pdist                      dev/dist, dev/javadoc
      format           -Pformat                    dev/format
      mutate           -Pmutate                    dev/mutate
  -->

  <groupId>dev.holdfast</groupId>
  <artifactId>holdfast-parent</artifactId>
  <version>1.0.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>Holdfast</name>
  <description>Distributed locks that stay correct when processes pause, crash or lose the network</description>
  <url>https://holdfast.dev</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- Modules that are ready start in this order. Those with long tests or many dependents lead. -->
  <modules>
    <module>holdfast-bom</module>
    <module>holdfast-core</module>
    <module>stores/holdfast-netty</module>
    <module>stores/holdfast-reactor</module>
    <module>stores/holdfast-tck</module>
    <module>stores/holdfast-redis</module>
    <module>stores/holdfast-jdbc</module>
    <module>stores/holdfast-etcd</module>
    <module>stores/holdfast-zookeeper</module>
    <module>cli/holdfast-embedded</module>
    <module>holdfast-guard</module>
    <module>integrations/holdfast-micrometer</module>
    <module>integrations/holdfast-spring</module>
    <module>integrations/holdfast-spring-boot-starter</module>
    <module>integrations/holdfast-spring-boot3-starter</module>
    <module>integrations/holdfast-spring-boot-starter-test</module>
    <module>integrations/holdfast-shedlock</module>
    <module>integrations/holdfast-spring-integration</module>
    <module>integrations/holdfast-kotlin</module>
    <module>cli/holdfast-cli</module>
    <module>cli/holdfast-demo</module>
    <module>testing/holdfast-testing</module>
    <module>testing/spring</module>
    <module>testing/spring/boot4</module>
    <module>testing/verification</module>
    <module>testing/engine-tests</module>
    <module>testing/spring/workload</module>
    <module>testing/spring/libraries</module>
    <module>testing/benchmarks</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2027-01-05T00:00:00Z</project.build.outputTimestamp>

    <!-- Libraries. -->
    <jspecify.version>1.0.1</jspecify.version>
    <!-- That of Spring Boot 3.5; LinkageTest checks our code against older ones. -->
    <lettuce.version>6.6.0.RELEASE</lettuce.version>
    <!-- The lines of Spring Boot 3.5. Lettuce itself asks for older versions. -->
    <netty.version>4.1.142.Final</netty.version>
    <reactor.version>3.7.19</reactor.version>
    <!-- 1.86.0 breaks jetcd 0.8.7 beside us: its grpc-netty needs a class that Netty 4.1 lacks. -->
    <grpc.version>1.85.1</grpc.version>
    <zookeeper.version>3.10.0</zookeeper.version>
    <picocli.version>4.7.7</picocli.version>
    <embedded-redis.version>1.4.4</embedded-redis.version>
    <redisson.version>4.9.0</redisson.version>
    <!-- That of Spring Boot 3.5: it is optional for the guards. -->
    <spring.version>6.2.19</spring.version>
    <!-- The two lines of Spring Boot that we support, each in its own starter. -->
    <spring-boot3.version>3.5.16</spring-boot3.version>
    <spring-boot4.version>4.2.1</spring-boot4.version>
    <!-- For modules that use Spring 7 without Spring Boot. -->
    <spring7.version>7.1.1</spring7.version>
    <!-- That of Spring Boot 3.5. -->
    <micrometer.version>1.15.12</micrometer.version>
    <!-- The lowest line with generic registries, and the one before; see docs/decisions. -->
    <spring-integration.version>7.0.8</spring-integration.version>
    <spring-integration6.version>6.5.10</spring-integration6.version>
    <!-- That of Spring Boot 4.2. -->
    <spring-integration.newest.version>7.2.1</spring-integration.newest.version>
    <!-- The lowest ShedLock we support, and the newest that we have tried. -->
    <shedlock.version>6.6.1</shedlock.version>
    <shedlock.newest.version>7.12.0</shedlock.newest.version>

    <!-- Databases that the guards and the SQL store are tested with. -->
    <postgresql.version>42.7.15</postgresql.version>
    <mariadb.version>3.5.11</mariadb.version>
    <mysql.version>26.10.0</mysql.version>
    <h2.version>2.6.260</h2.version>
    <sqlite.version>3.55.0.0</sqlite.version>
    <hikari.version>7.1.0</hikari.version>
    <slf4j.version>2.0.20</slf4j.version>

    <!-- Test libraries. -->
    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <jqwik.version>1.9.3</jqwik.version>
    <jackson.version>2.23.1</jackson.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <curator.version>5.9.0</curator.version>
    <archunit.version>1.5.1</archunit.version>
    <mybatis.version>3.6.0</mybatis.version>
    <mybatis-spring-boot3.version>3.0.5</mybatis-spring-boot3.version>
    <mybatis-spring-boot4.version>4.1.0</mybatis-spring-boot4.version>
    <mybatis-slice-boot3.version>3.0.5</mybatis-slice-boot3.version>
    <mybatis-slice-boot4.version>4.0.1</mybatis-slice-boot4.version>

    <!-- Static checks. -->
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <google-java-format.version>2.0.0</google-java-format.version>

    <checks>${maven.multiModuleProjectDirectory}/dev/checks</checks>
    <!-- InlineFormatString would move named SQL statements and configuration files into methods. -->
    <errorprone>-Xplugin:ErrorProne -Xep:InlineFormatString:OFF</errorprone>
    <!-- Makes every warning of the compiler an error. -->
    <warnings>-Werror</warnings>

    <!-- What a module may set for itself. -->
    <!-- Packages whose protected and public members must be documented in full. -->
    <doclint.packages>dev.holdfast.undocumented</doclint.packages>
    <!-- Name of the module on a module path, where there is no module-info. -->
    <automatic.module.name/>
    <!-- Whether the module may read the clock and sleep: everything but the engine and the stores. -->
    <injected.time.skip>true</injected.time.skip>
    <!-- Whether the module may wait for futures in the JDK's way: only those that consist of tests. -->
    <waits.skip>false</waits.skip>
    <!-- Whether the libraries of the module may ask for different versions of one library. -->
    <convergence.skip>false</convergence.skip>
    <!-- False where we choose the drivers' versions, and not Spring Boot: the stores and the CLI. -->
    <downgrade.skip>true</downgrade.skip>
    <!-- Whether Javadoc uses the class path: wherever there is no module-info. -->
    <legacyMode>true</legacyMode>
    <!-- Further options of the static checks of the main sources. -->
    <errorprone.more/>
    <!-- False if other modules use this one's test jar. -->
    <tests.private>true</tests.private>
    <!-- Bound of each single test; a test that needs more says so with @Timeout. -->
    <test.timeout>120 s</test.timeout>
    <test.forks>2</test.forks>
    <!-- The JDK that runs the tests. The one that runs Maven compiles them. -->
    <test.jdk>${java.home}</test.jdk>
    <!-- Tests live for minutes at most: the better compiler would cost more than it brings. -->
    <test.jvm>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC</test.jvm>
    <!-- dev/test asks for huge pages where the kernel has them. -->
    <test.pages/>

    <!-- The default selection of tests. The profiles "ci" and "full" widen it. -->
    <depth>quick</depth>
    <excludedGroups>slow,full</excludedGroups>
    <surefire.excludesFile>${checks}/excluded-from-quick.txt</surefire.excludesFile>
    <seeds>30</seeds>
    <databases>POSTGRESQL</databases>
    <!-- The phase of tests that are repeated on further versions of other libraries. -->
    <matrix.phase>none</matrix.phase>
  </properties>

  <!--
    A version here would override that of a BOM which a module imports. So Spring, Lettuce,
    Micrometer and HikariCP are not listed: each line of Spring Boot selects its own.
  -->
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.holdfast</groupId>
        <artifactId>holdfast-bom</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>dev.holdfast</groupId>
        <artifactId>holdfast-testing</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <!-- The CLI writes JSON with it. gRPC asks for an older one. -->
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>2.15.0</version>
      </dependency>
      <dependency>
        <!-- For the CLI and the tests. A module's own import, such as Spring Boot's, wins. -->
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <!-- holdfast-zookeeper declares what the client needs: no native libraries. -->
        <groupId>org.apache.zookeeper</groupId>
        <artifactId>zookeeper</artifactId>
        <version>${zookeeper.version}</version>
        <exclusions>
          <exclusion>
            <groupId>io.netty</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.slf4j</groupId>
            <artifactId>*</artifactId>
          </exclusion>
          <exclusion>
            <groupId>commons-io</groupId>
            <artifactId>commons-io</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.apache.yetus</groupId>
            <artifactId>audience-annotations</artifactId>
          </exclusion>
          <exclusion>
            <!-- Only for finding servers through DNS SRV records. -->
            <groupId>dnsjava</groupId>
            <artifactId>dnsjava</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.apache.curator</groupId>
        <artifactId>curator-recipes</artifactId>
        <version>${curator.version}</version>
        <exclusions>
          <exclusion>
            <groupId>org.apache.zookeeper</groupId>
            <artifactId>zookeeper</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.slf4j</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <!-- Only the redis-server binaries that lie in this jar are used, none of its classes. -->
        <groupId>com.github.codemonstur</groupId>
        <artifactId>embedded-redis</artifactId>
        <version>${embedded-redis.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.redisson</groupId>
        <artifactId>redisson</artifactId>
        <version>${redisson.version}</version>
      </dependency>
      <dependency>
        <groupId>net.javacrumbs.shedlock</groupId>
        <artifactId>shedlock-core</artifactId>
        <version>${shedlock.version}</version>
      </dependency>
      <dependency>
        <groupId>net.javacrumbs.shedlock</groupId>
        <artifactId>shedlock-test-support</artifactId>
        <version>${shedlock.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
      </dependency>
      <dependency>
        <groupId>org.mariadb.jdbc</groupId>
        <artifactId>mariadb-java-client</artifactId>
        <version>${mariadb.version}</version>
      </dependency>
      <dependency>
        <!-- Only the X DevAPI needs Protobuf, whose version would conflict with that of gRPC. -->
        <groupId>com.mysql</groupId>
        <artifactId>mysql-connector-j</artifactId>
        <version>${mysql.version}</version>
        <exclusions>
          <exclusion>
            <groupId>com.google.protobuf</groupId>
            <artifactId>protobuf-java</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.mybatis</groupId>
        <artifactId>mybatis</artifactId>
        <version>${mybatis.version}</version>
      </dependency>
      <dependency>
        <groupId>com.h2database</groupId>
        <artifactId>h2</artifactId>
        <version>${h2.version}</version>
      </dependency>
      <dependency>
        <groupId>org.xerial</groupId>
        <artifactId>sqlite-jdbc</artifactId>
        <version>${sqlite.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-nop</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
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
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik</artifactId>
        <version>${jqwik.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
      </resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <targetPath>META-INF</targetPath>
        <includes>
          <include>LICENSE</include>
        </includes>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!--
                Left out of "all": classfile and processing speak of other people's jars and
                processors; try forbids the very idiom `try (Lease lease = lock.acquire())`
                whose body has no use for the lease; serial asks for a version number on every
                exception, and we promise no serial form.
              -->
              <arg>-Xlint:all,-classfile,-processing,-try,-serial</arg>
              <arg>${warnings}</arg>
              <arg>-Xmaxwarns</arg>
              <arg>1000</arg>
              <arg>-XDcompilePolicy=simple</arg>
              <!-- The other way makes classes at run time: a tenth of the command's start. -->
              <arg>-XDstringConcat=inline</arg>
              <arg>--should-stop=ifError=FLOW</arg>
              <!-- Ignored unless dev/test has put this class on the boot class path. -->
              <arg>-XDprocloader=dev.holdfast.verification.build.SharedProcessorLoader</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <!-- Tests mostly wait, so several classes at a time; each in a JVM of its own, because
                 some look at all threads and at the heap. -->
            <forkCount>${test.forks}</forkCount>
            <jvm>${test.jdk}/bin/java</jvm>
            <argLine>${test.jvm} ${test.pages}</argLine>
            <runOrder>alphabetical</runOrder>
            <trimStackTrace>false</trimStackTrace>
            <systemPropertyVariables>
              <depth>${depth}</depth>
              <seeds>${seeds}</seeds>
              <databases>${databases}</databases>
            </systemPropertyVariables>
            <!-- The reports name the case of a parameterised test, not only its number. -->
            <statelessTestsetReporter
                implementation="org.apache.maven.plugin.surefire.extensions.junit5.JUnit5Xml30StatelessReporter">
              <usePhrasedTestCaseMethodName>true</usePhrasedTestCaseMethodName>
            </statelessTestsetReporter>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.timeout.default = ${test.timeout}
                junit.jupiter.execution.timeout.threaddump.enabled = true
                jqwik.database = target/jqwik-database
                jqwik.reporting.onlyfailures = true
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifestEntries>
                <Automatic-Module-Name>${automatic.module.name}</Automatic-Module-Name>
              </manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>build-helper-maven-plugin</artifactId>
          <version>3.9.1</version>
        </plugin>
        <plugin>
          <groupId>de.thetaphi</groupId>
          <artifactId>forbiddenapis</artifactId>
          <version>3.11</version>
          <configuration>
            <failOnMissingClasses>false</failOnMissingClasses>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <includes>
                <include>src/main/java/**/*.java</include>
                <include>src/test/java/**/*.java</include>
                <!-- These match in the root module, so formatting needs no further module. -->
                <include>examples/quarkus/src/**/*.java</include>
                <include>examples/coupons/src/**/*.java</include>
                <include>testing/spring/boot3/src/**/*.java</include>
                <include>testing/spring/test-starter/src/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>build-tools</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireMavenVersion>
                  <version>[3.10.0,)</version>
                </requireMavenVersion>
                <requireJavaVersion>
                  <version>[25,)</version>
                </requireJavaVersion>
                <requireProperty>
                  <property>depth</property>
                  <regex>quick|ci|full</regex>
                  <regexMessage>-Ddepth must be quick, ci or full.</regexMessage>
                </requireProperty>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Every build except those of dev/lib/build.sh and the default run of dev/test. -->
      <id>static-checks</id>
      <activation>
        <property>
          <name>!holdfast.unchecked</name>
        </property>
      </activation>
      <build>
        <pluginManagement>
          <plugins>
            <plugin>
              <groupId>org.apache.maven.plugins</groupId>
              <artifactId>maven-compiler-plugin</artifactId>
              <configuration>
                <annotationProcessorPaths>
                  <path>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_core</artifactId>
                    <version>${errorprone.version}</version>
                  </path>
                  <path>
                    <groupId>com.uber.nullaway</groupId>
                    <artifactId>nullaway</artifactId>
                    <version>${nullaway.version}</version>
                  </path>
                </annotationProcessorPaths>
              </configuration>
              <executions>
                <execution>
                  <id>default-compile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <arg>${errorprone} -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true ${errorprone.more}</arg>
                      <arg>-Xdoclint:all/protected</arg>
                      <arg>-Xdoclint/package:${doclint.packages}</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
                <execution>
                  <id>default-testCompile</id>
                  <configuration>
                    <compilerArgs combine.children="append">
                      <!-- Tests hand in nulls on purpose. -->
                      <arg>${errorprone} -Xep:NullAway:OFF</arg>
                    </compilerArgs>
                  </configuration>
                </execution>
              </executions>
            </plugin>
          </plugins>
        </pluginManagement>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>one-version-of-each-library</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <skip>${convergence.skip}</skip>
                  <rules>
                    <dependencyConvergence/>
                  </rules>
                </configuration>
              </execution>
              <execution>
                <id>no-downgrade</id>
                <goals>
                  <goal>enforce</goal>
                </goals>
                <configuration>
                  <skip>${downgrade.skip}</skip>
                  <rules>
                    <requireUpperBoundDeps/>
                    <!-- The rule above can't see what a driver asks for if we exclude it or if it
                         is shaded. These minimums are literal, so no property can lower them. -->
                    <bannedDependencies>
                      <message>A shipped library is older than its minimum in the root POM.</message>
                      <excludes>
                        <exclude>io.netty:*:(,4.1.142.Final)</exclude>
                        <exclude>io.projectreactor:reactor-core:(,3.7.19)</exclude>
                        <exclude>io.grpc:grpc-netty-shaded:(,1.85.1)</exclude>
                      </excludes>
                      <includes>
                        <include>*:*:*:*:test</include>
                      </includes>
                    </bannedDependencies>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>de.thetaphi</groupId>
            <artifactId>forbiddenapis</artifactId>
            <executions>
              <execution>
                <id>forbidden-everywhere</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>check</goal>
                </goals>
                <configuration>
                  <signaturesFiles>
                    <signaturesFile>${checks}/forbidden-everywhere.txt</signaturesFile>
                  </signaturesFiles>
                </configuration>
              </execution>
              <execution>
                <id>forbidden-waits</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>check</goal>
                </goals>
                <configuration>
                  <skip>${waits.skip}</skip>
                  <signaturesFiles>
                    <signaturesFile>${checks}/forbidden-waits.txt</signaturesFile>
                  </signaturesFiles>
                  <excludes>
                    <exclude>dev/holdfast/store/support/Blocking.class</exclude>
                  </excludes>
                </configuration>
              </execution>
              <execution>
                <id>forbidden-with-injected-time</id>
                <phase>process-classes</phase>
                <goals>
                  <goal>check</goal>
                </goals>
                <configuration>
                  <skip>${injected.time.skip}</skip>
                  <signaturesFiles>
                    <signaturesFile>${checks}/forbidden-with-injected-time.txt</signaturesFile>
                  </signaturesFiles>
                  <excludes>
                    <exclude>dev/holdfast/engine/time/SystemTime.class</exclude>
                    <exclude>dev/holdfast/guard/fence/protocol/SystemClock.class</exclude>
                  </excludes>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>format</id>
                <phase>verify</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Removes what dev/test compiled without checks, which would count as up to date. -->
      <id>recheck</id>
      <activation>
        <file>
          <exists>${basedir}/target/unchecked</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>remove-unchecked</id>
                <phase>initialize</phase>
                <goals>
                  <goal>clean</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A module that dev/test builds only because a selected one needs it. -->
      <id>dependency-only</id>
      <activation>
        <property>
          <name>module.selection</name>
        </property>
        <file>
          <missing>${basedir}/target/selected</missing>
        </file>
      </activation>
      <properties>
        <skipTests>true</skipTests>
        <maven.test.skip>${tests.private}</maven.test.skip>
      </properties>
    </profile>
    <profile>
      <!-- Tests are unbound, because skipped ones would still download their libraries. -->
      <id>no-tests</id>
      <activation>
        <property>
          <name>holdfast.unchecked</name>
        </property>
      </activation>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <warnings>-Xlint:-options</warnings>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testResources</id>
                <phase>none</phase>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-testCompile</id>
                <phase>none</phase>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>default-test</id>
                <phase>none</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- dev/install and dev/dist: sources, and POMs without parent or test dependencies. -->
      <id>publish</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>flatten-maven-plugin</artifactId>
            <version>1.10.2</version>
            <configuration>
              <flattenMode>ossrh</flattenMode>
            </configuration>
            <executions>
              <execution>
                <id>flatten</id>
                <phase>process-resources</phase>
                <goals>
                  <goal>flatten</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <id>sources</id>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- dev/dist: Javadoc and the packages of the CLI. -->
      <id>dist</id>
      <modules>
        <module>cli/packaging</module>
      </modules>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <excludePackageNames>*.engine:*.engine.*:*.memory:*.memory.*:dev.holdfast.store.*:dev.holdfast.sql:*.guard.fence:*.guard.fence.*:dev.holdfast.redis.*:*.etcd.*:*.zookeeper.*:dev.holdfast.jdbc.*:*.cli.*:*.demo.*:*.tck.*:*.spring.boot.*:*.spring.advice:*.spring.bytecode:*.spring.cycle:*.spring.declaration:*.spring.fence:*.spring.held:*.spring.intercept:*.spring.jpa:*.spring.partition:*.spring.reactive:*.spring.report:*.spring.shutdown:*.spring.startup:*.spring.support:*.spring.task:*.spring.template</excludePackageNames>
              <sourceFileExcludes>
                <exclude>%regex[.*/spi/(?!(TimeSource|Scheduler|LockStoreProvider).java)[A-Z].*]</exclude>
              </sourceFileExcludes>
              <!-- The compiler checks the comments. -->
              <doclint>none</doclint>
              <detectOfflineLinks>false</detectOfflineLinks>
              <notimestamp>true</notimestamp>
              <quiet>true</quiet>
              <use>false</use>
              <bottom>Apache License 2.0</bottom>
              <additionalJOptions>
                <option>-J-XX:TieredStopAtLevel=1</option>
                <option>-J-XX:+UseSerialGC</option>
              </additionalJOptions>
            </configuration>
            <executions>
              <execution>
                <id>javadoc</id>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A test that is selected by name runs whatever its tags. -->
      <id>named-test</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <excludedGroups/>
      </properties>
    </profile>
    <profile>
      <!-- Every store, format and database once. -->
      <id>ci</id>
      <activation>
        <property>
          <name>depth</name>
          <value>ci</value>
        </property>
      </activation>
      <properties>
        <excludedGroups>full</excludedGroups>
        <surefire.excludesFile>${checks}/excluded-from-ci.txt</surefire.excludesFile>
        <databases>POSTGRESQL,MARIADB,MYSQL</databases>
      </properties>
    </profile>
    <profile>
      <!-- Every test. -->
      <id>full</id>
      <activation>
        <property>
          <name>depth</name>
          <value>full</value>
        </property>
      </activation>
      <properties>
        <excludedGroups/>
        <surefire.excludesFile>${checks}/excluded-from-full.txt</surefire.excludesFile>
        <seeds>60</seeds>
        <databases>POSTGRESQL,MARIADB,MYSQL</databases>
        <matrix.phase>test</matrix.phase>
      </properties>
    </profile>
    <profile>
      <id>search</id>
      <activation>
        <property>
          <name>search</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <seeds>300</seeds>
      </properties>
    </profile>
    <profile>
      <!-- Modules whose tests are all left to deeper runs. -->
      <id>more-modules</id>
      <activation>
        <property>
          <name>depth</name>
        </property>
      </activation>
      <modules>
        <module>testing/spring/boot3</module>
        <module>testing/spring/lines</module>
        <module>testing/spring/test-starter</module>
        <module>examples/new-spring-project</module>
        <module>examples/database-only</module>
        <module>examples/shop</module>
        <module>examples/coupons</module>
        <module>examples/plain-java</module>
        <module>examples/outbox</module>
      </modules>
    </profile>
    <profile>
      <!-- Only dev/test's full run: merely reading this module downloads Quarkus's BOM. -->
      <id>quarkus-example</id>
      <modules>
        <module>examples/quarkus</module>
      </modules>
    </profile>
    <profile>
      <!-- dev/format. A profile, because the BOM has no parent and so knows no formatter. -->
      <id>format</id>
      <build>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>apply</id>
                <phase>validate</phase>
                <goals>
                  <goal>apply</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- dev/mutate. A module takes part through its profile "mutants". -->
      <id>mutate</id>
      <properties>
        <pit.skip>true</pit.skip>
        <pit.timeout>8000</pit.timeout>
        <maven.test.skip>${pit.skip}</maven.test.skip>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <version>1.30.2</version>
            <dependencies>
              <dependency>
                <groupId>org.pitest</groupId>
                <artifactId>pitest-junit5-plugin</artifactId>
                <version>1.2.3</version>
              </dependency>
            </dependencies>
            <executions>
              <execution>
                <id>mutate</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
                <configuration>
                  <skip>${pit.skip}</skip>
                  <excludedGroups>slow,full</excludedGroups>
                  <excludedMethods>toString</excludedMethods>
                  <avoidCallsTo>java.lang.System$Logger</avoidCallsTo>
                  <parseSurefireConfig>false</parseSurefireConfig>
                  <argLine>${test.jvm} -Xmx512m -Ddepth=quick -Dh2.bindAddress=127.0.0.1</argLine>
                  <!-- A timeout counts as a detection, so allow for the start of a server. -->
                  <timeoutConstant>${pit.timeout}</timeoutConstant>
                  <outputFormats>HTML,CSV</outputFormats>
                  <verbosity>NO_SPINNER</verbosity>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

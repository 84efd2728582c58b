<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.keplerfs</groupId>
  <artifactId>keplerfs</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>KeplerFS</name>
  <description>A leaderless, replicated, content-addressed file store that lives inside a JVM application</description>
  <!-- A release is refused unless this is the address of the repository. See docs/internals/releasing.md. -->
  <url>https://github.com/keplerfs/keplerfs</url>
  <licenses>
    <license>
      <name>MIT</name>
      <url>https://opensource.org/license/mit</url>
      <distribution>repo</distribution>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>KeplerFS contributors</name>
      <url>https://github.com/keplerfs/keplerfs/graphs/contributors</url>
    </developer>
  </developers>
  <scm child.scm.connection.inherit.append.path="false" child.scm.developerConnection.inherit.append.path="false"
       child.scm.url.inherit.append.path="false">
    <connection>scm:git:https://github.com/keplerfs/keplerfs.git</connection>
    <developerConnection>scm:git:https://github.com/keplerfs/keplerfs.git</developerConnection>
    <url>https://github.com/keplerfs/keplerfs</url>
  </scm>

  <modules>
    <module>kepler-api</module>
    <module>kepler-impl</module>
    <module>kepler-examples</module>
  </modules>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-22T00:00:00Z</project.build.outputTimestamp>

    <netty.version>4.2.22.Final</netty.version>
    <okhttp.version>5.5.1</okhttp.version>
    <hash4j.version>0.31.0</hash4j.version>
    <gson.version>2.15.0</gson.version>
    <guava.version>33.8.0-jre</guava.version>
    <sqlite.version>3.55.0.0</sqlite.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <picocli.version>4.7.7</picocli.version>
    <progressbar.version>0.10.2</progressbar.version>
    <!-- The later WebJars up to 10.28.0 have CVE-2026-22028. -->
    <preact.version>10.26.4</preact.version>
    <htm.version>3.1.1</htm.version>
    <axe.version>4.11.1</axe.version>
    <!-- Clients that tests run against the S3 endpoint. -->
    <awssdk.version>2.61.7</awssdk.version>
    <minio.version>9.0.4</minio.version>
    <!-- The oldest versions that the optional parts work with. -->
    <spring-boot.version>3.5.16</spring-boot.version>
    <spring.version>6.2.19</spring.version>
    <spring-data.version>3.5.0</spring-data.version>
    <servlet.version>6.0.0</servlet.version>
    <jackson.annotations.version>2.21</jackson.annotations.version>
    <micrometer.version>1.15.12</micrometer.version>
    <!-- Boot 4 has its health checks in a module of their own. -->
    <spring-boot-health.version>4.0.10</spring-boot-health.version>
    <jimfs.version>1.3.2</jimfs.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <hibernate.version>6.6.59.Final</hibernate.version>
    <envers.version>6.6.53.Final</envers.version>
    <h2.version>2.6.260</h2.version>
    <postgresql.version>42.7.15</postgresql.version>
    <mariadb.version>4.0.0</mariadb.version>
    <mysql.version>9.7.0</mysql.version>
    <sshd.version>2.20.1</sshd.version>
    <lucene.version>9.12.3</lucene.version>
    <reactor.version>3.9.1</reactor.version>
    <commons-compress.version>1.28.0</commons-compress.version>
    <xz.version>1.13</xz.version>
    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.annotations.version>2.52.0</errorprone.annotations.version>
    <junit.version>5.14.5</junit.version>
    <junit.platform.version>1.14.5</junit.platform.version>
    <mockito.version>5.25.0</mockito.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <blockhound.version>1.0.18.RELEASE</blockhound.version>
    <errorprone.version>2.42.0</errorprone.version>
    <nullaway.version>0.14.3</nullaway.version>
    <palantir.format.version>2.103.0</palantir.format.version>

    <skipTests>false</skipTests>
    <!-- See the profile built. -->
    <skipCompilation>false</skipCompilation>
    <lint.extra/>
    <surefire.jvm.extra/>
    <!-- Short tests need a fifth less processor time without the optimising compiler. The long simulations need it. -->
    <test.compilers>-XX:TieredStopAtLevel=1</test.compilers>
    <!-- With one compiler the code cache has only 48 MB. Many test classes in one JVM fill that, and lambdas then fail to link. -->
    <test.jvm>-XX:ReservedCodeCacheSize=240m -XX:+UseSerialGC</test.jvm>
    <!-- *Figures run for long and print what they measured; see the profile sim. -->
    <surefire.includes>**/*Test.java</surefire.includes>
    <surefire.excludes>**/*Figures.java</surefire.excludes>
    <surefire.forks>4</surefire.forks>
    <failsafe.forks>2</failsafe.forks>
    <!-- All modules share the settings of JUnit and Logback, which the test-jar leaves out. -->
    <test.configuration>${maven.multiModuleProjectDirectory}/kepler-api/target/test-classes</test.configuration>
    <!-- Tests with these tags. docs/internals/testing.md explains them. -->
    <test.groups>!long | promise</test.groups>
    <seeds.times>1</seeds.times>
  </properties>

  <!-- Applications import this pom as a BOM. So it manages the artifacts of KeplerFS, and no other. -->
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-api</artifactId><version>${project.version}</version><type>test-jar</type></dependency>
      <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-impl</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><version>${junit.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>${awaitility.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><version>${mockito.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.3.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.1.4</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-antrun-plugin</artifactId><version>3.1.0</version></plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <skipMain>${skipCompilation}</skipMain>
          <skip>${skipCompilation}</skip>
          <showWarnings>true</showWarnings>
          <!-- Tests run on the class path, as most applications do; the runner and its examples cover it too. -->
          <useModulePath>false</useModulePath>
          <compilerArgs>
            <arg>-Xlint:all,-processing,-serial,-requires-automatic,-requires-transitive-automatic,-exports,-classfile${lint.extra}</arg>
            <arg>-Werror</arg>
            <arg>-parameters</arg>
            <!-- With invokedynamic, the JVM would generate code for each kind of concatenation while a node starts. -->
            <arg>-XDstringConcat=inline</arg>
          </compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.6.1</version>
        <configuration>
          <useModulePath>false</useModulePath>
          <includes>${surefire.includes}</includes>
          <excludes>${surefire.excludes}</excludes>
          <additionalClasspathElements>${test.configuration}</additionalClasspathElements>
          <groups>${test.groups}</groups>
          <!-- Many tests wait for timers of real nodes: more processes use the time. -->
          <forkCount>${surefire.forks}</forkCount>
          <argLine>${test.compilers} ${test.jvm} -Duser.timezone=UTC -Dfile.encoding=UTF-8 -Dtest.log=target/test-${surefire.forkNumber}.log ${surefire.jvm.extra}</argLine>
          <systemPropertyVariables><seeds.times>${seeds.times}</seeds.times></systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <version>3.6.1</version>
        <configuration>
          <useModulePath>false</useModulePath>
          <skipITs>${skipTests}</skipITs>
          <additionalClasspathElements>${test.configuration}</additionalClasspathElements>
          <groups>${test.groups}</groups>
          <forkCount>${failsafe.forks}</forkCount>
          <!-- UpgradeIT takes by far the longest. It starts early, so that the other forks have work until the end. -->
          <runOrder>reversealphabetical</runOrder>
          <argLine>-XX:TieredStopAtLevel=1 ${test.jvm} -Dtest.log=target/it-${surefire.forkNumber}.log ${surefire.jvm.extra}</argLine>
        </configuration>
        <executions>
          <execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.7.0</version>
        <executions>
          <execution>
            <id>tools</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[17,)</version></requireJavaVersion>
                <requireMavenVersion><version>[3.8.6,)</version></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
          <execution>
            <id>dependencies</id>
            <phase>verify</phase>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireUpperBoundDeps>
                  <!-- Nothing reads these at run time. -->
                  <excludes><exclude>com.google.errorprone:error_prone_annotations</exclude></excludes>
                </requireUpperBoundDeps>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- After "mvn install", an IDE shows the Javadoc from these jars. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <version>3.4.0</version>
        <executions>
          <execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.11.0</version>
        <configuration>
          <java>
            <includes>
              <include>src/*/java/**/*.java</include>
              <!-- Sources that belong to no module. -->
              <include>kepler-examples/*/src/*/java/**/*.java</include>
              <include>.ci/**/*.java</include>
            </includes>
            <!-- It also removes unused imports. -->
            <palantirJavaFormat><version>${palantir.format.version}</version></palantirJavaFormat>
            <trimTrailingWhitespace/>
            <endWithNewline/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Lint categories that only newer compilers know. -->
      <id>newer-jdk</id>
      <activation><jdk>[21,)</jdk></activation>
      <properties>
        <lint.extra>,-this-escape</lint.extra>
        <surefire.jvm.extra>--enable-native-access=ALL-UNNAMED</surefire.jvm.extra>
      </properties>
    </profile>
    <profile>
      <!-- Uses the classes of an earlier build, and writes to none of them. So several checks can run side by side. -->
      <id>built</id>
      <properties>
        <skipCompilation>true</skipCompilation>
        <maven.resources.skip>true</maven.resources.skip>
        <enforcer.skip>true</enforcer.skip>
      </properties>
    </profile>
    <profile>
      <!-- A part of .ci/analysis. It checks Javadoc, and writes the arguments with which that script runs Error Prone and NullAway. -->
      <id>analysis</id>
      <build>
        <plugins>
          <plugin>
            <!-- Static analysis is a second compilation, which ends before it writes classes. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <dependencies>
              <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></dependency>
              <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></dependency>
            </dependencies>
            <executions>
              <execution>
                <id>static-analysis</id>
                <phase>test-compile</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target xmlns:if="ant:if">
                    <property name="analysis" location="${project.build.directory}/analysis"/>
                    <macrodef name="arguments">
                      <attribute name="part"/>
                      <attribute name="classpath"/>
                      <attribute name="nullaway"/>
                      <element name="only" implicit="true" optional="true"/>
                      <sequential>
                        <pathconvert property="sources.@{part}" pathsep=" " setonempty="false">
                          <fileset dir="${project.basedir}" includes="src/@{part}/java/**/*.java" excludes="**/module-info.java"><only/></fileset>
                          <globmapper from="*" to="'*'"/>
                        </pathconvert>
                        <echo file="${analysis}/@{part}.arguments" if:set="sources.@{part}">
                          --release ${maven.compiler.release} -encoding ${project.build.sourceEncoding} -d '${analysis}'
                          -classpath '${toString:@{classpath}}' -sourcepath '${analysis}'
                          -Xlint:all,-processing,-serial,-exports,-classfile,-path${lint.extra} -Werror
                          -proc:none -processorpath '${toString:maven.plugin.classpath}'
                          -XDcompilePolicy=simple --should-stop=ifError=FLOW --should-stop=ifNoError=FLOW
                          '-Xplugin:ErrorProne -XepAllErrorsAsWarnings -Xep:NullAway:@{nullaway} -Xep:FutureReturnValueIgnored:OFF -Xep:StringSplitter:OFF -Xep:MissingSummary:OFF -Xep:EqualsGetClass:OFF -Xep:ArrayRecordComponent:OFF -XepOpt:NullAway:AnnotatedPackages=io.keplerfs'
                          ${sources.@{part}}
                        </echo>
                      </sequential>
                    </macrodef>
                    <delete dir="${analysis}" quiet="true"/>
                    <echo file="${analysis}/tools.path" message="${toString:maven.plugin.classpath}"/>
                    <arguments part="main" classpath="maven.compile.classpath" nullaway="ERROR"/>
                    <!-- Tests that are older than this check are exempt. .ci/analysis passes a pattern for the others. -->
                    <arguments part="test" classpath="maven.test.classpath" nullaway="OFF">
                      <filename regex="${analysed.tests}"/>
                    </arguments>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
      <properties>
        <analysed.tests>^$</analysed.tests>
      </properties>
    </profile>
    <profile>
      <!-- Also runs the tests with the tag long. -->
      <id>long</id>
      <properties>
        <test.groups/>
        <!-- The optimising compiler inlines less, and so leaves more processor time to the simulations. -->
        <test.compilers>-XX:FreqInlineSize=50 -XX:InlineSmallCode=500 -XX:MaxInlineLevel=6</test.compilers>
      </properties>
    </profile>
    <profile>
      <!-- Long runs of the simulations: only *Figures, each prints its results as "name: value". -->
      <id>sim</id>
      <properties>
        <surefire.includes>**/*Figures.java</surefire.includes>
        <surefire.excludes>**/*IT.java</surefire.excludes>
        <surefire.forks>1</surefire.forks>
        <test.compilers/>
        <!-- 10,000 members that each know 10,000, and hundreds of seeds that run for hours. -->
        <surefire.jvm.extra>-Xmx12g -Djunit.jupiter.execution.timeout.mode=disabled</surefire.jvm.extra>
      </properties>
    </profile>
    <profile>
      <!-- Runs Jazzer on the parsers. Other builds only replay its findings, and need no native code. -->
      <id>fuzz</id>
      <properties>
        <surefire.includes>**/Fuzzing.java</surefire.includes>
        <surefire.forks>1</surefire.forks>
        <surefire.jvm.extra>-Djunit.jupiter.execution.timeout.mode=disabled</surefire.jvm.extra>
      </properties>
      <dependencies>
        <dependency><groupId>com.code-intelligence</groupId><artifactId>jazzer</artifactId><version>0.30.0</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- What Maven Central asks for. Only the phase "deploy" uploads. See docs/internals/releasing.md. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <doclint>all,-missing</doclint>
              <tags>
                <tag><name>implNote</name><placement>a</placement><head>Implementation Note:</head></tag>
              </tags>
              <detectOfflineLinks>false</detectOfflineLinks>
              <quiet>true</quiet>
              <!-- Javadoc 17 reads package-info.java in the encoding of the locale, whatever -encoding says. -->
              <additionalJOption>-J-Dfile.encoding=UTF-8</additionalJOption>
            </configuration>
            <executions>
              <execution><id>javadoc</id><goals><goal>jar</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Reads the passphrase from the variable MAVEN_GPG_PASSPHRASE. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <configuration>
              <bestPractices>true</bestPractices>
              <gpgArguments><arg>--pinentry-mode</arg><arg>loopback</arg></gpgArguments>
            </configuration>
            <executions>
              <execution><id>signatures</id><goals><goal>sign</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <!-- Central validates the upload, and keeps it private until a maintainer publishes it. -->
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <publishingServerId>central</publishingServerId>
              <autoPublish>false</autoPublish>
              <excludeArtifacts><excludeArtifact>kepler-examples</excludeArtifact></excludeArtifacts>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.keplerfs</groupId>
    <artifactId>keplerfs</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>kepler-impl</artifactId>
  <name>KeplerFS implementation</name>
  <description>Everything behind the API; found through ServiceLoader, and exports only its integrations with Spring and Micrometer</description>

  <dependencies>
    <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-api</artifactId></dependency>
    <!-- The excluded jars hold only annotations, or nothing. No application needs them. -->
    <dependency>
      <groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>${gson.version}</version>
      <exclusions><exclusion><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version>
      <exclusions>
        <exclusion><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId></exclusion>
        <exclusion><groupId>com.google.guava</groupId><artifactId>listenablefuture</artifactId></exclusion>
        <exclusion><groupId>com.google.j2objc</groupId><artifactId>j2objc-annotations</artifactId></exclusion>
        <exclusion><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></exclusion>
      </exclusions>
    </dependency>
    <!-- In Maven, the artifact okhttp of version 5 has no classes. -->
    <dependency>
      <groupId>com.squareup.okhttp3</groupId><artifactId>okhttp-jvm</artifactId><version>${okhttp.version}</version>
      <exclusions><exclusion><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>${sqlite.version}</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${errorprone.annotations.version}</version><scope>provided</scope></dependency>
    <!-- The compiler warns without the annotations that OkHttp's classes carry. -->
    <dependency><groupId>org.jetbrains</groupId><artifactId>annotations</artifactId><version>13.0</version><scope>provided</scope></dependency>
    <dependency><groupId>org.webjars.npm</groupId><artifactId>preact</artifactId><version>${preact.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><version>${htm.version}</version><scope>provided</scope></dependency>

    <!-- For the HTTP gateway. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId><version>${netty.version}</version><optional>true</optional></dependency>
    <!-- For the XXHASH checksums of S3. -->
    <dependency><groupId>com.dynatrace.hash4j</groupId><artifactId>hash4j</artifactId><version>${hash4j.version}</version><optional>true</optional></dependency>
    <!-- For a target with "credentials": "aws". -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>auth</artifactId><version>${awssdk.version}</version><optional>true</optional></dependency>
    <!-- For io.keplerfs.micrometer. -->
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version><optional>true</optional></dependency>
    <!-- For io.keplerfs.spring. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator</artifactId><version>${spring-boot.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-orm</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-web</artifactId><version>${spring.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-webmvc</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-tx</artifactId><version>${spring.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><version>${spring.version}</version><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version><scope>provided</scope></dependency>
    <dependency>
      <groupId>org.hibernate.orm</groupId><artifactId>hibernate-core</artifactId><version>${hibernate.version}</version><scope>provided</scope>
      <!-- AssertJ brings a newer one. -->
      <exclusions><exclusion><groupId>net.bytebuddy</groupId><artifactId>byte-buddy</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>jakarta.servlet</groupId><artifactId>jakarta.servlet-api</artifactId><version>${servlet.version}</version><scope>provided</scope></dependency>
    <!-- The compiler warns without the annotations that Spring's class Health carries. -->
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-annotations</artifactId><version>${jackson.annotations.version}</version><scope>provided</scope></dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot-health.version}</version><optional>true</optional>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>

    <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-api</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>com.squareup.okhttp3</groupId><artifactId>mockwebserver3</artifactId><version>${okhttp.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>${jimfs.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.hibernate.orm</groupId><artifactId>hibernate-envers</artifactId><version>${envers.version}</version><scope>test</scope></dependency>
    <dependency>
      <groupId>org.springframework.data</groupId><artifactId>spring-data-commons</artifactId><version>${spring-data.version}</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>${h2.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${postgresql.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId><version>${mariadb.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><version>${junit.platform.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.projectreactor.tools</groupId><artifactId>blockhound</artifactId><version>${blockhound.version}</version><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- Copies the libraries of the browser page into this jar, because theirs are no Java modules.
                 Then lists the files of the page, because a class loader cannot. -->
            <id>page</id>
            <phase>process-resources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <skip>${skipCompilation}</skip>
              <target>
                <property name="page" location="${project.build.outputDirectory}/kepler-page"/>
                <unzip src="${org.webjars.npm:preact:jar}" dest="${page}/vendor/preact">
                  <patternset includes="**/preact.module.js,**/hooks.module.js,**/${preact.version}/LICENSE"/>
                  <flattenmapper/>
                </unzip>
                <unzip src="${org.mvnpm:htm:jar}" dest="${page}/vendor/htm">
                  <patternset includes="**/htm.module.js,**/LICENSE"/>
                  <flattenmapper/>
                </unzip>
                <pathconvert property="assets" pathsep=" " dirsep="/">
                  <sort><fileset dir="${page}" excludes="index.html,assets.txt"/></sort>
                  <map from="${page}${file.separator}" to=""/>
                </pathconvert>
                <echo file="${page}/assets.txt" message="${assets}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Only integration tests get the driver of MySQL, and without the thread that it starts in each JVM that uses JDBC. -->
          <additionalClasspathDependencies>
            <dependency>
              <groupId>com.mysql</groupId><artifactId>mysql-connector-j</artifactId><version>${mysql.version}</version>
              <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
            </dependency>
          </additionalClasspathDependencies>
          <systemPropertyVariables>
            <com.mysql.cj.disableAbandonedConnectionCleanup>true</com.mysql.cj.disableAbandonedConnectionCleanup>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>a-library-never-chooses-the-logging-backend</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <excludes>
                    <exclude>ch.qos.logback:*:*:*:compile</exclude>
                    <exclude>ch.qos.logback:*:*:*:runtime</exclude>
                    <exclude>org.slf4j:slf4j-simple</exclude>
                    <exclude>org.apache.logging.log4j:*</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>

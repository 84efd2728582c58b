<?xml version="1.0" encoding="UTF-8"?>
<!-- Runs the tests of io.keplerfs.spring.attachments with the Spring and the Hibernate of a Spring Boot. .ci/user-projects sets the versions. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>boot</artifactId>
  <version>1</version>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <implementation>${project.basedir}/../../kepler-impl</implementation>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version>
        <type>pom</type><scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-impl</artifactId><version>${kepler.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-data-jpa</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-json</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-web</artifactId></dependency>
    <dependency><groupId>org.hibernate.orm</groupId><artifactId>hibernate-envers</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId></dependency>
    <dependency><groupId>org.mariadb.jdbc</groupId><artifactId>mariadb-java-client</artifactId></dependency>
  </dependencies>

  <build>
    <directory>${project.basedir}/../../target/boot-${spring-boot.version}</directory>
    <testSourceDirectory>${implementation}/src/test/java</testSourceDirectory>
    <testResources>
      <testResource>
        <directory>${implementation}/src/test/resources</directory>
        <includes><include>io/keplerfs/spring/attachments/*</include></includes>
      </testResource>
    </testResources>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <testIncludes>
            <testInclude>io/keplerfs/spring/attachments/*.java</testInclude>
            <testInclude>io/keplerfs/jdbc/DatabaseServer.java</testInclude>
          </testIncludes>
          <compilerArgs><arg>-sourcepath</arg><arg>${project.basedir}</arg></compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.6.1</version>
        <configuration>
          <includes><include>*Test</include><include>*IT</include></includes>
          <failIfNoTests>true</failIfNoTests>
          <workingDirectory>${implementation}</workingDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

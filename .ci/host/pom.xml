<?xml version="1.0" encoding="UTF-8"?>
<!-- An application that has nothing but KeplerFS. The scripts user-projects and footprint ask Maven for its class path. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>host</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <!-- The first import wins, so this BOM could overrule the one of Spring Boot. -->
  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.keplerfs</groupId><artifactId>keplerfs</artifactId><version>${kepler.version}</version><type>pom</type><scope>import</scope></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-help-plugin</artifactId><version>3.5.1</version></plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <!-- It stands before the node, so its jars come first. -->
      <id>okhttp4-first</id>
      <dependencies>
        <dependency><groupId>com.squareup.okhttp3</groupId><artifactId>okhttp</artifactId><version>4.12.0</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <id>node</id>
      <dependencies>
        <dependency><groupId>io.keplerfs</groupId><artifactId>kepler-impl</artifactId></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- It brings Netty 4.1, and stands before the gateway, so its jars come first. -->
      <id>sdk</id>
      <dependencies>
        <dependency><groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${kepler.awssdk}</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- The advice of docs/java/embedding.md. -->
      <id>netty-bom</id>
      <dependencyManagement>
        <dependencies>
          <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${kepler.netty}</version><type>pom</type><scope>import</scope></dependency>
        </dependencies>
      </dependencyManagement>
    </profile>
    <profile>
      <id>gateway</id>
      <dependencies>
        <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId><version>${kepler.netty}</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <id>okhttp4-last</id>
      <dependencies>
        <dependency><groupId>com.squareup.okhttp3</groupId><artifactId>okhttp</artifactId><version>4.12.0</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- The gateway again. Spring Boot chooses the versions of Netty, Gson, SQLite, SLF4J and Kotlin. -->
      <id>boot</id>
      <dependencyManagement>
        <dependencies>
          <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-dependencies</artifactId><version>${spring-boot.version}</version><type>pom</type><scope>import</scope></dependency>
        </dependencies>
      </dependencyManagement>
      <dependencies>
        <dependency><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- The oldest libraries that docs/java/embedding.md names, the Guava of gRPC, and the Guava and Gson of Spark 3, which are too old. -->
      <id>oldest</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <configuration>
              <outputDirectory>oldest</outputDirectory>
              <artifactItems>
                <artifactItem><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>14.0.1</version></artifactItem>
                <artifactItem><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>25.1-android</version></artifactItem>
                <artifactItem><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>25.1-jre</version></artifactItem>
                <artifactItem><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>33.3.1-android</version></artifactItem>
                <artifactItem><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.2.4</version></artifactItem>
                <artifactItem><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>2.8.2</version></artifactItem>
                <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.36</version></artifactItem>
                <artifactItem><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>1.9.17</version></artifactItem>
                <artifactItem><groupId>io.micrometer</groupId><artifactId>micrometer-commons</artifactId><version>1.10.13</version></artifactItem>
                <artifactItem><groupId>io.micrometer</groupId><artifactId>micrometer-observation</artifactId><version>1.10.13</version></artifactItem>
                <artifactItem><groupId>com.squareup.okhttp3</groupId><artifactId>okhttp-jvm</artifactId><version>5.1.0</version></artifactItem>
                <artifactItem><groupId>com.squareup.okio</groupId><artifactId>okio-jvm</artifactId><version>3.15.0</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-buffer</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-codec</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-common</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-handler</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-resolver</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport</artifactId><version>4.1.133.Final</version></artifactItem>
                <artifactItem><groupId>io.netty</groupId><artifactId>netty-transport-native-unix-common</artifactId><version>4.1.133.Final</version></artifactItem>
              </artifactItems>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Only for the comparison of footprints. -->
      <id>hazelcast</id>
      <dependencies>
        <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>5.7.0</version></dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Only for the benchmark of the whole product. -->
      <id>bench</id>
      <dependencies>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-web</artifactId><version>${spring.version}</version></dependency>
        <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><version>${spring.version}</version></dependency>
        <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>6.3.3</version></dependency>
        <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${postgresql.version}</version></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>

<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.keplerfs</groupId>
    <artifactId>keplerfs</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>kepler-api</artifactId>
  <name>KeplerFS API</name>
  <description>What a host application sees: nodes, clusters, buckets, errors, and the SPIs Transport, Store and Membership</description>

  <dependencies>
    <!-- For io.keplerfs.junit. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><version>${junit.version}</version><optional>true</optional></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>contract-suites</id>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <!-- These would configure the tests of every project that uses the suites. -->
              <excludes><exclude>junit-platform.properties</exclude><exclude>logback-test.xml</exclude><exclude>META-INF/services/**</exclude></excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <executions>
          <execution><id>sources-of-contract-suites</id><goals><goal>test-jar-no-fork</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- Writes the resource of ReleaseName. Git gets its directory, because sources may lie within another repository. -->
            <id>release-name</id>
            <phase>process-resources</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <skip>${skipCompilation}</skip>
              <target xmlns:if="ant:if">
                <available property="is.clone" file="${project.basedir}/../.git"/>
                <loadfile property="of.archive" srcFile="${project.basedir}/../.mvn/commit" quiet="true"/>
                <exec executable="git" dir="${project.basedir}/.." outputproperty="of.clone" errorproperty="git.error"
                      if:set="is.clone" failifexecutionfails="false">
                  <arg line="--git-dir=.git rev-parse --revs-only HEAD"/>
                </exec>
                <concat destfile="${project.build.directory}/kepler-release.txt">
                  <string value="${project.version} ${of.archive} ${of.clone}"/>
                  <filterchain>
                    <striplinebreaks/>
                    <replaceregex pattern=" .*?([0-9a-f]{8})[0-9a-f]{32}.*" replace="+\1"/>
                    <replaceregex pattern=" .*" replace=""/>
                  </filterchain>
                </concat>
                <!-- A touched file would make a new jar, for which Maven compiles the other modules again. -->
                <property name="package" location="${project.build.outputDirectory}/io/keplerfs/text"/>
                <copy todir="${package}" overwrite="true">
                  <fileset file="${project.build.directory}/kepler-release.txt"><different targetdir="${package}"/></fileset>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <!-- The tag @hidden alone leaves a type in the indexes, and the plugin also documents packages that are not exported.
                 PublicApiTest checks this list. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <sourceFileExcludes>
                <exclude>io/keplerfs/inner/*.java</exclude>
                <exclude>io/keplerfs/lock/file/*.java</exclude>
                <exclude>io/keplerfs/nio/content/*.java</exclude>
                <exclude>io/keplerfs/nio/memory/*.java</exclude>
                <exclude>io/keplerfs/nio/protocol/*.java</exclude>
                <exclude>io/keplerfs/restore/*.java</exclude>
                <exclude>io/keplerfs/settings/*.java</exclude>
                <exclude>io/keplerfs/text/*.java</exclude>
                <exclude>io/keplerfs/work/*.java</exclude>
                <exclude>io/keplerfs/CopyAccess.java</exclude>
                <exclude>io/keplerfs/ExpiredHistory.java</exclude>
                <exclude>io/keplerfs/LostHistory.java</exclude>
                <exclude>io/keplerfs/KeplerProvider.java</exclude>
                <exclude>io/keplerfs/PartialMove.java</exclude>
                <exclude>io/keplerfs/PendingFile.java</exclude>
                <exclude>io/keplerfs/Waiting.java</exclude>
                <exclude>io/keplerfs/admin/SalvageProvider.java</exclude>
                <exclude>io/keplerfs/nio/KeplerFileSystemProvider.java</exclude>
              </sourceFileExcludes>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>analysis</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <!-- Finds dead links and wrong tags in Javadoc. The javadoc plugin skips its check when only sources have changed.
                     "missing" is left out, because it demands a line for each parameter, even where the name says everything. -->
                <id>javadoc</id>
                <phase>test-compile</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target>
                    <javadoc destdir="${project.build.directory}/apidocs" classpathref="maven.compile.classpath"
                             encoding="${project.build.sourceEncoding}" failonerror="true">
                      <fileset dir="${project.build.sourceDirectory}" includes="**/*.java" excludes="module-info.java"/>
                      <arg value="-Xdoclint:all,-missing"/>
                      <arg value="-tag"/>
                      <arg value="implNote:a:Implementation Note:"/>
                      <arg value="-Werror"/>
                      <arg value="-quiet"/>
                      <arg line="-J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC"/>
                    </javadoc>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

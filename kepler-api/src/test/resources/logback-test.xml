<!-- Tests provoke many warnings. They are in this file, so that the output of a build stays readable. -->
<configuration>
  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
    <file>${test.log:-target/test.log}</file>
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{20} - %msg%n</pattern></encoder>
  </appender>
  <!-- Simulated swarms damage packets by the thousand. -->
  <logger name="io.keplerfs.backend.swim.DropLog" level="ERROR"/>
  <root level="WARN"><appender-ref ref="FILE"/></root>
</configuration>

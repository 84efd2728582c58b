<!-- What a node says on stderr: its own life at INFO, other libraries only when something is wrong. -->
<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <!-- Names of files can hold control characters, which could change a terminal or forge a line. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{20} - %replace(%msg){'[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]', '?'}%n%replace(%ex){'[\x00-\x08\x0b-\x1f\x7f-\x9f]|\x0a(?=[0-9\x7b])', '?'}%nopex</pattern>
    </encoder>
  </appender>
  <logger name="io.keplerfs" level="${kepler.log.level:-INFO}"/>
  <!-- One JSON object in each line. No other line begins with a brace. -->
  <appender name="AUDIT" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%msg%n</pattern>
    </encoder>
  </appender>
  <logger name="audit" level="${kepler.audit.level:-INFO}" additivity="false">
    <appender-ref ref="AUDIT"/>
  </logger>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>

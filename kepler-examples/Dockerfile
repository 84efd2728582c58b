# A node as a server. In the root of the repository:
#   mvn -B -q -DskipTests package && docker build -t kepler:1 kepler-examples
FROM eclipse-temurin:21-jre

RUN install -d -o 10001 -g 10001 -m 700 /data
COPY target/kepler.jar target/kepler.options /

USER 10001:10001
ENV BIND_HOST=0.0.0.0 DATA_DIR=/data/kepler
VOLUME /data
EXPOSE 3000 4000 4000/udp 5000

# The other half of the memory is for buffers outside the heap, and for SQLite.
ENTRYPOINT ["java", "@/kepler.options", "-XX:MaxRAMPercentage=50", "-jar", "/kepler.jar"]
CMD ["node"]

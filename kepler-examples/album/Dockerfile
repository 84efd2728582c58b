# The album as an image. In this folder:
#   mvn -B -q -DskipTests package && docker build -t album:1 .
FROM eclipse-temurin:21-jre

RUN install -d -o 10001 -g 10001 -m 700 /data
COPY target/album.jar /

USER 10001:10001
# Java decodes variables and file names by the locale.
ENV LC_ALL=C.UTF-8
ENV KEPLER_DATA_DIRECTORY=/data/kepler
VOLUME /data
EXPOSE 8080 4000 4000/udp 5000

# The other half of the memory is for buffers outside the heap, and for SQLite.
# The compiler inlines less, as with kepler.options, so that a new node reaches its full speed sooner.
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=50", \
    "-XX:FreqInlineSize=50", "-XX:InlineSmallCode=500", "-XX:MaxInlineLevel=6", "-jar", "/album.jar"]

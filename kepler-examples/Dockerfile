# A node as a server. In the root of the repository:
#   mvn -B -q -DskipTests package && docker build -t kepler:1 kepler-examples
FROM eclipse-temurin:25-jre

RUN install -d -o 10001 -g 10001 -m 700 /data
COPY target/kepler /opt/kepler

# The other half of the memory is for buffers outside the heap, and for SQLite.
RUN echo -XX:MaxRAMPercentage=50 >> /opt/kepler/conf/kepler.options

# The class archive belongs to root, so the node can read it but not change it.
ENV KEPLER_CACHE_DIR=/opt/kepler/cache
RUN chmod -R go-w /opt/kepler && install -d -m 755 /opt/kepler/cache \
    && ln -s /opt/kepler/bin/kepler /usr/local/bin/kepler && ln -s /opt/kepler/lib/kepler.jar /kepler.jar \
    && kepler prepare

USER 10001:10001
# Java decodes arguments, variables and file names by the locale.
ENV LC_ALL=C.UTF-8
ENV BIND_HOST=0.0.0.0 DATA_DIR=/data/kepler
VOLUME /data
EXPOSE 3000 4000 4000/udp 5000

ENTRYPOINT ["kepler"]
CMD ["node"]

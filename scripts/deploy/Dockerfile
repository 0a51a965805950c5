# docker build -f scripts/deploy/Dockerfile -t sluice .
# For both processors: docker buildx build --platform linux/amd64,linux/arm64 ...
ARG BASE=debian:bookworm-slim

# Bun's executable is the one that the tests run. Its compiler builds for the other processor without emulation.
FROM --platform=$BUILDPLATFORM node:26-bookworm-slim AS build
ARG TARGETARCH
WORKDIR /build
COPY . .
RUN npx -y deno@2.9.11 task compile --with bun --output /sluice \
  --target "linux-$(echo "${TARGETARCH:-$(dpkg --print-architecture)}" | sed s/amd64/x64/)"

# The health checks of compose files often use nc.
FROM $BASE AS system
RUN command -v nc >/dev/null || { apt-get update && apt-get install -y --no-install-recommends netcat-openbsd \
  && rm -rf /var/lib/apt/lists/*; }

FROM system
# Any user may write to the folders for data, as OpenShift and --user need. A new volume gets their rights.
RUN useradd --system --uid 10001 --home-dir /data sluice \
  && install -d -o sluice -g 0 -m 777 /data /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka \
  /bitnami/kafka/data /tmp/kraft-combined-logs /tmp/kafka-logs /kafka
# Enough for one node whose clients are on the same machine: docker run -p 9092:9092 sluice
# Everything else wins over these: --config, the variables of Kafka's images (KAFKA_LISTENERS), SLUICE_*, and flags.
RUN printf '%s\n' log.dirs=/data listeners=PLAINTEXT://0.0.0.0:9092 \
  advertised.listeners=PLAINTEXT://localhost:9092 >/etc/sluice.properties
# The programs of Kafka's images that compose files and Testcontainers run. Testcontainers also writes to two of them.
RUN own=/usr/local/lib/sluice \
  && mkdir -p /opt/kafka/bin /opt/bitnami/kafka/bin /opt/bitnami/scripts/kafka /etc/kafka/docker \
  && install -d -o sluice -g 0 -m 775 /etc/confluent/docker /etc/kafka/secrets \
  && for name in bash-config configure ensure; do \
  install -o sluice -g 0 -m 775 /dev/null /etc/confluent/docker/$name; done \
  && for path in /etc/kafka/docker/run /etc/confluent/docker/run /etc/confluent/docker/launch \
  /opt/bitnami/scripts/kafka/run.sh; do ln -s $own/run $path; done \
  && ln -s $own/entrypoint /opt/bitnami/scripts/kafka/entrypoint.sh \
  && for name in kafka-topics kafka-broker-api-versions kafka-cluster kafka-metadata-quorum kafka-storage cub \
  zookeeper-server-start; do for path in /usr/bin/$name /usr/bin/$name.sh /opt/kafka/bin/$name.sh \
  /opt/bitnami/kafka/bin/$name.sh; do ln -sf $own/kafka-tool $path; done; done
COPY scripts/deploy/image/ /usr/local/lib/sluice/
COPY --from=build /sluice /usr/local/bin/sluice
# A number, so that Kubernetes can tell that it is not root.
USER 10001
WORKDIR /data
VOLUME /data
# Clients, controllers, and HTTP (health, metrics, REST, dashboard).
EXPOSE 9092 9093 8080
ENV SLUICE_CONFIG=/etc/sluice.properties SLUICE_IMAGE=/dev/shm/sluice.status HOME=/data
HEALTHCHECK --interval=5s --timeout=5s --start-period=10m CMD ["/usr/local/lib/sluice/health"]
ENTRYPOINT ["/usr/local/lib/sluice/entrypoint"]
# No flags: they would win over the variables.
CMD ["broker"]

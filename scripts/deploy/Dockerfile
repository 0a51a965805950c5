# Builds the executable and puts it into an image of its own: docker build -f scripts/deploy/Dockerfile -t sluice .
FROM node:22-bookworm-slim AS build
WORKDIR /build
COPY . .
# Bun's executable is the one that the tests run.
RUN npx -y deno@2.9.6 task compile --with bun

FROM debian:bookworm-slim
RUN useradd --system --uid 10001 --home-dir /data sluice \
  && install -d -o sluice -g sluice /data
COPY --from=build /build/dist/sluice /usr/local/bin/sluice
# Enough for one node whose clients are on the same machine: docker run -p 9092:9092 sluice
# Everything else wins over these: --config, the variables of Kafka's images (KAFKA_LISTENERS), SLUICE_*, and flags.
RUN printf '%s\n' log.dirs=/data listeners=PLAINTEXT://0.0.0.0:9092 \
  advertised.listeners=PLAINTEXT://localhost:9092 >/etc/sluice.properties
USER sluice
WORKDIR /data
VOLUME /data
# Clients, controllers, and HTTP (health, metrics, REST, dashboard).
EXPOSE 9092 9093 8080
ENV SLUICE_CONFIG=/etc/sluice.properties
ENTRYPOINT ["sluice"]
# No flags: they would win over the variables.
CMD ["broker"]

# Three nodes, each broker and controller: docker compose -f scripts/deploy/compose.yaml up
#
# Containers reach them at sluice-1:9092 and so on; programs on this machine at localhost:19092, :29092 and :39092.
# Health, metrics, REST and the dashboard of the first are at http://localhost:8080.

x-node: &node
  image: sluice
  # The first service builds the image.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  environment: &environment
    SLUICE_CONTROLLER_QUORUM_VOTERS: 1@sluice-1:9093,2@sluice-2:9093,3@sluice-3:9093
    SLUICE_CONTROLLER_LISTEN: 0.0.0.0:9093
    SLUICE_LISTENERS: INTERNAL://0.0.0.0:9092,EXTERNAL://0.0.0.0:9094
    SLUICE_INTER_BROKER_LISTENER_NAME: INTERNAL
    SLUICE_DEFAULT_REPLICATION_FACTOR: "3"
    SLUICE_MIN_INSYNC_REPLICAS: "2"
    SLUICE_HTTP_LISTEN: 0.0.0.0:8080
    # The port is published on this machine's own address only (see ports).
    SLUICE_HTTP_ALLOW_REMOTE: "true"

services:
  sluice-1:
    <<: *node
    build:
      context: ../..
      dockerfile: scripts/deploy/Dockerfile
    command: ["broker", "--node-id", "1"]
    ports: ["127.0.0.1:19092:9094", "127.0.0.1:8080:8080"]
    volumes: ["data-1:/data"]
    environment:
      <<: *environment
      SLUICE_ADVERTISED_LISTENERS: INTERNAL://sluice-1:9092,EXTERNAL://localhost:19092
  sluice-2:
    <<: *node
    depends_on: [sluice-1]
    command: ["broker", "--node-id", "2"]
    ports: ["127.0.0.1:29092:9094"]
    volumes: ["data-2:/data"]
    environment:
      <<: *environment
      SLUICE_ADVERTISED_LISTENERS: INTERNAL://sluice-2:9092,EXTERNAL://localhost:29092
  sluice-3:
    <<: *node
    depends_on: [sluice-1]
    command: ["broker", "--node-id", "3"]
    ports: ["127.0.0.1:39092:9094"]
    volumes: ["data-3:/data"]
    environment:
      <<: *environment
      SLUICE_ADVERTISED_LISTENERS: INTERNAL://sluice-3:9092,EXTERNAL://localhost:39092

volumes:
  data-1: {}
  data-2: {}
  data-3: {}

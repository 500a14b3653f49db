# Three members on one machine: docker compose -f deploy/compose.yaml up --detach
# For the native command, first run: docker compose -f deploy/compose.yaml build --build-arg NATIVE=true
# The ports are published on loopback only. Without QUORATE_SECRET, they admit every caller.
# Each port has the same number inside and outside its container, so that `quorate status --servers` works from both sides.
x-member: &member
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  ulimits:
    nofile: 65536
  healthcheck:
    test: [CMD, /opt/quorate/quorate, status]
    interval: 10s
    timeout: 10s
    start_period: 1m

x-environment: &environment
  QUORATE_MEMBERS: 1=quorate-1:7101,2=quorate-2:7101,3=quorate-3:7101
  QUORATE_PEER: "[::]:7101"
  # These come from the shell, if they are set there (docs/run/security.md).
  QUORATE_SECRET:
  QUORATE_PREVIOUSSECRET:
  QUORATE_OPENPORTS:

services:
  quorate-1:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ID: "1"
      QUORATE_ZOOKEEPER: "[::]:2181"
      QUORATE_HTTP: "[::]:8080"
      QUORATE_SERVERS: 127.0.0.1:2181
    ports: ["127.0.0.1:2181:2181", "127.0.0.1:8080:8080"]
    volumes: ["data-1:/var/lib/quorate"]
  quorate-2:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ID: "2"
      QUORATE_ZOOKEEPER: "[::]:2182"
      QUORATE_HTTP: "[::]:8081"
      QUORATE_SERVERS: 127.0.0.1:2182
    ports: ["127.0.0.1:2182:2182", "127.0.0.1:8081:8081"]
    volumes: ["data-2:/var/lib/quorate"]
  quorate-3:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ID: "3"
      QUORATE_ZOOKEEPER: "[::]:2183"
      QUORATE_HTTP: "[::]:8082"
      QUORATE_SERVERS: 127.0.0.1:2183
    ports: ["127.0.0.1:2183:2183", "127.0.0.1:8082:8082"]
    volumes: ["data-3:/var/lib/quorate"]

volumes:
  data-1:
  data-2:
  data-3:

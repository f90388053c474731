# Three sites of four servers, and their gateways: docs/installing.md.
name: steward

x-steward: &steward
  image: localhost/steward
  pull_policy: never
  restart: unless-stopped
  user: "${STEWARD_USER:-}"

x-health: &health {interval: 10s, timeout: 5s, retries: 3, start_period: 60s}

# The ports of the metrics are those that `steward init --metrics` gives to Prometheus.
x-server: &server
  <<: *steward
  command: [--http, "0.0.0.0:9640"]
  environment: {STAY_WHEN_REMOVED: "1"}
  healthcheck: {<<: *health, test: [CMD, steward, ready, --http, "9640"]}

services:
  a1: {<<: *server, volumes: ["a1:/var/lib/steward"], secrets: [{source: a1, target: archive}]}
  a2: {<<: *server, volumes: ["a2:/var/lib/steward"], secrets: [{source: a2, target: archive}]}
  a3: {<<: *server, volumes: ["a3:/var/lib/steward"], secrets: [{source: a3, target: archive}]}
  a4: {<<: *server, volumes: ["a4:/var/lib/steward"], secrets: [{source: a4, target: archive}]}
  b1: {<<: *server, volumes: ["b1:/var/lib/steward"], secrets: [{source: b1, target: archive}]}
  b2: {<<: *server, volumes: ["b2:/var/lib/steward"], secrets: [{source: b2, target: archive}]}
  b3: {<<: *server, volumes: ["b3:/var/lib/steward"], secrets: [{source: b3, target: archive}]}
  b4: {<<: *server, volumes: ["b4:/var/lib/steward"], secrets: [{source: b4, target: archive}]}
  c1: {<<: *server, volumes: ["c1:/var/lib/steward"], secrets: [{source: c1, target: archive}]}
  c2: {<<: *server, volumes: ["c2:/var/lib/steward"], secrets: [{source: c2, target: archive}]}
  c3: {<<: *server, volumes: ["c3:/var/lib/steward"], secrets: [{source: c3, target: archive}]}
  c4: {<<: *server, volumes: ["c4:/var/lib/steward"], secrets: [{source: c4, target: archive}]}
  gateway-a:
    <<: *steward
    command: [--http, "0.0.0.0:9019"]
    healthcheck: {<<: *health, test: [CMD, steward, ready, --http, "9019"]}
    volumes: ["gateway-a:/var/lib/steward"]
    ports: ["127.0.0.1:6379:6379"]
    secrets: [password, {source: gateway-a, target: archive}]
    depends_on: [a1, a2, a3, a4]
  gateway-b:
    <<: *steward
    command: [--http, "0.0.0.0:9020"]
    healthcheck: {<<: *health, test: [CMD, steward, ready, --http, "9020"]}
    volumes: ["gateway-b:/var/lib/steward"]
    ports: ["127.0.0.1:6380:6380"]
    secrets: [password, {source: gateway-b, target: archive}]
    depends_on: [b1, b2, b3, b4]
  gateway-c:
    <<: *steward
    command: [--http, "0.0.0.0:9021"]
    healthcheck: {<<: *health, test: [CMD, steward, ready, --http, "9021"]}
    volumes: ["gateway-c:/var/lib/steward"]
    ports: ["127.0.0.1:6381:6381"]
    secrets: [password, {source: gateway-c, target: archive}]
    depends_on: [c1, c2, c3, c4]

  # docker compose run --rm operator steward status
  operator:
    <<: *steward
    profiles: [operator, prometheus]
    restart: "no"
    entrypoint: [steward-container, operator]
    command: [steward, --version]
    working_dir: /cluster
    volumes: ["./cluster:/cluster"]

  # docker compose --profile prometheus up -d
  prometheus:
    image: docker.io/prom/prometheus:v2.42.0
    profiles: [prometheus]
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    command: [--config.file=/monitoring/prometheus.yml, --storage.tsdb.path=/prometheus]
    volumes:
      - ../monitoring:/monitoring:ro
      - ./cluster/operator:/etc/prometheus:ro
      - prometheus:/prometheus
    # That service unpacks the targets, and its changes update them.
    depends_on: [operator]

volumes:
  a1:
  a2:
  a3:
  a4:
  b1:
  b2:
  b3:
  b4:
  c1:
  c2:
  c3:
  c4:
  gateway-a:
  gateway-b:
  gateway-c:
  prometheus:

secrets:
  password: {file: cluster/password}
  a1: {file: cluster/host-a1.tar}
  a2: {file: cluster/host-a2.tar}
  a3: {file: cluster/host-a3.tar}
  a4: {file: cluster/host-a4.tar}
  b1: {file: cluster/host-b1.tar}
  b2: {file: cluster/host-b2.tar}
  b3: {file: cluster/host-b3.tar}
  b4: {file: cluster/host-b4.tar}
  c1: {file: cluster/host-c1.tar}
  c2: {file: cluster/host-c2.tar}
  c3: {file: cluster/host-c3.tar}
  c4: {file: cluster/host-c4.tar}
  gateway-a: {file: cluster/gateway-a.tar}
  gateway-b: {file: cluster/gateway-b.tar}
  gateway-c: {file: cluster/gateway-c.tar}

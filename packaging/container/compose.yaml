# Three sites of four servers, and their gateways: docs/installing.md.
name: steward

x-steward: &steward
  image: localhost/steward
  pull_policy: never
  restart: unless-stopped

services:
  a1: {<<: *steward, volumes: ["a1:/var/lib/steward"], secrets: [{source: a1, target: archive}]}
  a2: {<<: *steward, volumes: ["a2:/var/lib/steward"], secrets: [{source: a2, target: archive}]}
  a3: {<<: *steward, volumes: ["a3:/var/lib/steward"], secrets: [{source: a3, target: archive}]}
  a4: {<<: *steward, volumes: ["a4:/var/lib/steward"], secrets: [{source: a4, target: archive}]}
  b1: {<<: *steward, volumes: ["b1:/var/lib/steward"], secrets: [{source: b1, target: archive}]}
  b2: {<<: *steward, volumes: ["b2:/var/lib/steward"], secrets: [{source: b2, target: archive}]}
  b3: {<<: *steward, volumes: ["b3:/var/lib/steward"], secrets: [{source: b3, target: archive}]}
  b4: {<<: *steward, volumes: ["b4:/var/lib/steward"], secrets: [{source: b4, target: archive}]}
  c1: {<<: *steward, volumes: ["c1:/var/lib/steward"], secrets: [{source: c1, target: archive}]}
  c2: {<<: *steward, volumes: ["c2:/var/lib/steward"], secrets: [{source: c2, target: archive}]}
  c3: {<<: *steward, volumes: ["c3:/var/lib/steward"], secrets: [{source: c3, target: archive}]}
  c4: {<<: *steward, volumes: ["c4:/var/lib/steward"], secrets: [{source: c4, target: archive}]}
  gateway-a:
    <<: *steward
    ports: ["127.0.0.1:6379:6379"]
    secrets: [password, {source: gateway-a, target: archive}]
    depends_on: [a1, a2, a3, a4]
  gateway-b:
    <<: *steward
    ports: ["127.0.0.1:6380:6380"]
    secrets: [password, {source: gateway-b, target: archive}]
    depends_on: [b1, b2, b3, b4]
  gateway-c:
    <<: *steward
    ports: ["127.0.0.1:6381:6381"]
    secrets: [password, {source: gateway-c, target: archive}]
    depends_on: [c1, c2, c3, c4]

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

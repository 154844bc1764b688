# Five nodes on one machine, without TLS, for development:
#   docker compose -f deploy/docker/compose-5.yaml up --build --detach --wait
# Node N serves clients and its status page at 127.0.0.1:700N.
name: decree-5

x-node: &node
  image: decree
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]

x-cluster: &cluster
  DECREED_MEMBERS: >-
    1=n1:7101,n1:7001
    2=n2:7101,n2:7001
    3=n3:7101,n3:7001
    4=n4:7101,n4:7001
    5=n5:7101,n5:7001

services:
  n1:
    <<: *node
    build: {context: ../.., dockerfile: deploy/docker/Dockerfile}
    environment: {<<: *cluster, DECREED_SELF: "n1:7101"}
    ports: ["127.0.0.1:7001:7001"]
    volumes: ["n1:/var/lib/decree"]
  n2:
    <<: *node
    environment: {<<: *cluster, DECREED_SELF: "n2:7101"}
    ports: ["127.0.0.1:7002:7001"]
    volumes: ["n2:/var/lib/decree"]
  n3:
    <<: *node
    environment: {<<: *cluster, DECREED_SELF: "n3:7101"}
    ports: ["127.0.0.1:7003:7001"]
    volumes: ["n3:/var/lib/decree"]
  n4:
    <<: *node
    environment: {<<: *cluster, DECREED_SELF: "n4:7101"}
    ports: ["127.0.0.1:7004:7001"]
    volumes: ["n4:/var/lib/decree"]
  n5:
    <<: *node
    environment: {<<: *cluster, DECREED_SELF: "n5:7101"}
    ports: ["127.0.0.1:7005:7001"]
    volumes: ["n5:/var/lib/decree"]

volumes:
  n1:
  n2:
  n3:
  n4:
  n5:

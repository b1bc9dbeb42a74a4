# Three members in three containers, from the configs that `npm run cluster` uses; only addresses
# and the data directory differ, and QUORATE_* variables win over the file.
# The ports are published to this machine alone: there are no users and no TLS.
#   docker compose up
#   etcdctl --endpoints=127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379 member list
#   redis-cli -p 2379

x-member: &member
  build: .
  image: quorate
  restart: unless-stopped
  stop_grace_period: 20s

x-environment: &environment
  QUORATE_CONFIG_FILE: /config.yml
  QUORATE_DATA_DIR: /data
  QUORATE_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  # A client of the host is not local in a container.
  QUORATE_PROTECTED_MODE: "false"
  QUORATE_LISTEN_PEER_URLS: http://0.0.0.0:2380
  QUORATE_INITIAL_CLUSTER: node1=http://node1:2380,node2=http://node2:2380,node3=http://node3:2380

services:
  node1:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:2379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://node1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["./cluster/node1.yml:/config.yml:ro", "node1:/data"]
  node2:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:22379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://node2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["./cluster/node2.yml:/config.yml:ro", "node2:/data"]
  node3:
    <<: *member
    environment:
      <<: *environment
      QUORATE_ADVERTISE_CLIENT_URLS: http://127.0.0.1:32379
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: http://node3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["./cluster/node3.yml:/config.yml:ro", "node3:/data"]

volumes:
  node1:
  node2:
  node3:

# The cluster without nodes, for the scenarios that do not set `nodes` and for upgrades.
#
# Three regions, each with three zones: a replica in every zone, the region's daemon and a gateway in zone a. Regions reach one
# another through the WAN box alone; besides, their daemons share the network of the coordination store, $HOMEPORT_NET.40, which is never
# cut. Addresses are $HOMEPORT_NET.<region><zone>.<who>, with 2 the WAN box, 3 Prometheus, 10 the daemon, 11 the replica, 12 the gateway;
# ports are those of `homeport init --base-port 7100`. What $HOMEPORT_NET is says .env, or the environment.
# README.md tells how to use it.
version: "3.8"

x-common: &common
  image: homeport:latest
  restart: unless-stopped
  stop_grace_period: 15s

x-etcd: &etcd
  image: homeport-etcd:latest
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on: {init: {condition: service_completed_successfully}}

services:
  init:
    image: homeport:latest
    user: root
    network_mode: none
    command: ["/usr/share/homeport/init.sh"]
    environment: {HOMEPORT_NET: "$HOMEPORT_NET", HOMEPORT_SECURE: "$HOMEPORT_SECURE"}
    healthcheck: {disable: true}
    volumes:
      - config:/etc/homeport
      - sh:/data/sh
      - sh-replica-1:/data/sh/replica-1
      - sh-replica-2:/data/sh/replica-2
      - sh-replica-3:/data/sh/replica-3
      - hk:/data/hk
      - hk-replica-1:/data/hk/replica-1
      - hk-replica-2:/data/hk/replica-2
      - hk-replica-3:/data/hk/replica-3
      - ca:/data/ca
      - ca-replica-1:/data/ca/replica-1
      - ca-replica-2:/data/ca/replica-2
      - ca-replica-3:/data/ca/replica-3

  wan:
    <<: *common
    command: ["homeport-wan", "--cluster", "/etc/homeport/cluster.toml", "--config", "/etc/homeport/wan.toml"]
    depends_on: {init: {condition: service_completed_successfully}}
    healthcheck: {disable: true}
    volumes: ["config:/etc/homeport:ro"]
    networks:
      sh-a: {ipv4_address: $HOMEPORT_NET.11.2}
      sh-b: {ipv4_address: $HOMEPORT_NET.12.2}
      sh-c: {ipv4_address: $HOMEPORT_NET.13.2}
      hk-a: {ipv4_address: $HOMEPORT_NET.21.2}
      hk-b: {ipv4_address: $HOMEPORT_NET.22.2}
      hk-c: {ipv4_address: $HOMEPORT_NET.23.2}
      ca-a: {ipv4_address: $HOMEPORT_NET.31.2}
      ca-b: {ipv4_address: $HOMEPORT_NET.32.2}
      ca-c: {ipv4_address: $HOMEPORT_NET.33.2}

  sh:
    <<: *common
    group_add: [sh-node, etcd-client]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "sh", "--role", "region"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.11.10:7101"}
    volumes: ["config:/etc/homeport:ro", "sh:/data/sh"]
    networks:
      sh-a: {ipv4_address: $HOMEPORT_NET.11.10}
      sh-b: {ipv4_address: $HOMEPORT_NET.12.10}
      sh-c: {ipv4_address: $HOMEPORT_NET.13.10}
      coordination: {ipv4_address: $HOMEPORT_NET.40.10}

  sh-replica-1:
    <<: *common
    group_add: [sh-replica-1]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "sh", "--role", "replica", "--replica", "1"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.11.11:7104"}
    volumes: ["config:/etc/homeport:ro", "sh-replica-1:/data/sh/replica-1"]
    networks: {sh-a: {ipv4_address: $HOMEPORT_NET.11.11}}

  sh-replica-2:
    <<: *common
    group_add: [sh-replica-2]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "sh", "--role", "replica", "--replica", "2"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.12.11:7106"}
    volumes: ["config:/etc/homeport:ro", "sh-replica-2:/data/sh/replica-2"]
    networks: {sh-b: {ipv4_address: $HOMEPORT_NET.12.11}}

  sh-replica-3:
    <<: *common
    group_add: [sh-replica-3]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "sh", "--role", "replica", "--replica", "3"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.13.11:7108"}
    volumes: ["config:/etc/homeport:ro", "sh-replica-3:/data/sh/replica-3"]
    networks: {sh-c: {ipv4_address: $HOMEPORT_NET.13.11}}

  sh-gateway:
    <<: *common
    group_add: [sh-gateway]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "sh", "--role", "gateway",
              "--gateway", "tcp://$HOMEPORT_NET.11.12:7200", "--api", "$HOMEPORT_NET.11.12:7201", "--http", "$HOMEPORT_NET.11.12:7202"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.11.12:7202"}
    volumes: ["config:/etc/homeport:ro"]
    networks: {sh-a: {ipv4_address: $HOMEPORT_NET.11.12}}

  hk:
    <<: *common
    group_add: [hk-node, etcd-client]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "hk", "--role", "region"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.21.10:7110"}
    volumes: ["config:/etc/homeport:ro", "hk:/data/hk"]
    networks:
      hk-a: {ipv4_address: $HOMEPORT_NET.21.10}
      hk-b: {ipv4_address: $HOMEPORT_NET.22.10}
      hk-c: {ipv4_address: $HOMEPORT_NET.23.10}
      coordination: {ipv4_address: $HOMEPORT_NET.40.20}

  hk-replica-1:
    <<: *common
    group_add: [hk-replica-1]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "hk", "--role", "replica", "--replica", "1"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.21.11:7113"}
    volumes: ["config:/etc/homeport:ro", "hk-replica-1:/data/hk/replica-1"]
    networks: {hk-a: {ipv4_address: $HOMEPORT_NET.21.11}}

  hk-replica-2:
    <<: *common
    group_add: [hk-replica-2]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "hk", "--role", "replica", "--replica", "2"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.22.11:7115"}
    volumes: ["config:/etc/homeport:ro", "hk-replica-2:/data/hk/replica-2"]
    networks: {hk-b: {ipv4_address: $HOMEPORT_NET.22.11}}

  hk-replica-3:
    <<: *common
    group_add: [hk-replica-3]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "hk", "--role", "replica", "--replica", "3"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.23.11:7117"}
    volumes: ["config:/etc/homeport:ro", "hk-replica-3:/data/hk/replica-3"]
    networks: {hk-c: {ipv4_address: $HOMEPORT_NET.23.11}}

  hk-gateway:
    <<: *common
    group_add: [hk-gateway]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "hk", "--role", "gateway",
              "--gateway", "tcp://$HOMEPORT_NET.21.12:7200", "--api", "$HOMEPORT_NET.21.12:7201", "--http", "$HOMEPORT_NET.21.12:7202"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.21.12:7202"}
    volumes: ["config:/etc/homeport:ro"]
    networks: {hk-a: {ipv4_address: $HOMEPORT_NET.21.12}}

  ca:
    <<: *common
    group_add: [ca-node, etcd-client]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "ca", "--role", "region"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.31.10:7119"}
    volumes: ["config:/etc/homeport:ro", "ca:/data/ca"]
    networks:
      ca-a: {ipv4_address: $HOMEPORT_NET.31.10}
      ca-b: {ipv4_address: $HOMEPORT_NET.32.10}
      ca-c: {ipv4_address: $HOMEPORT_NET.33.10}
      coordination: {ipv4_address: $HOMEPORT_NET.40.30}

  ca-replica-1:
    <<: *common
    group_add: [ca-replica-1]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "ca", "--role", "replica", "--replica", "1"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.31.11:7122"}
    volumes: ["config:/etc/homeport:ro", "ca-replica-1:/data/ca/replica-1"]
    networks: {ca-a: {ipv4_address: $HOMEPORT_NET.31.11}}

  ca-replica-2:
    <<: *common
    group_add: [ca-replica-2]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "ca", "--role", "replica", "--replica", "2"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.32.11:7124"}
    volumes: ["config:/etc/homeport:ro", "ca-replica-2:/data/ca/replica-2"]
    networks: {ca-b: {ipv4_address: $HOMEPORT_NET.32.11}}

  ca-replica-3:
    <<: *common
    group_add: [ca-replica-3]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "ca", "--role", "replica", "--replica", "3"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.33.11:7126"}
    volumes: ["config:/etc/homeport:ro", "ca-replica-3:/data/ca/replica-3"]
    networks: {ca-c: {ipv4_address: $HOMEPORT_NET.33.11}}

  ca-gateway:
    <<: *common
    group_add: [ca-gateway]
    command: ["homeportd", "--config", "/etc/homeport/cluster.toml", "--region", "ca", "--role", "gateway",
              "--gateway", "tcp://$HOMEPORT_NET.31.12:7200", "--api", "$HOMEPORT_NET.31.12:7201", "--http", "$HOMEPORT_NET.31.12:7202"]
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.31.12:7202"}
    volumes: ["config:/etc/homeport:ro"]
    networks: {ca-a: {ipv4_address: $HOMEPORT_NET.31.12}}

  etcd-1:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 11 12 13, MEMBER: 1}
    volumes: ["config:/etc/homeport:ro", "etcd-1:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.11}}

  etcd-2:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 11 12 13, MEMBER: 2}
    volumes: ["config:/etc/homeport:ro", "etcd-2:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.12}}

  etcd-3:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 11 12 13, MEMBER: 3}
    volumes: ["config:/etc/homeport:ro", "etcd-3:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.13}}

  prometheus:
    image: homeport-prometheus:latest
    restart: unless-stopped
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_NET: "$HOMEPORT_NET", SCRAPE_CONFIG: daemons.yml}
    volumes: ["config:/etc/homeport:ro", "prometheus:/var/lib/prometheus"]
    ports: ["127.0.0.1:$HOMEPORT_PROMETHEUS_PORT:9090"]
    networks:
      sh-a: {ipv4_address: $HOMEPORT_NET.11.3}
      sh-b: {ipv4_address: $HOMEPORT_NET.12.3}
      sh-c: {ipv4_address: $HOMEPORT_NET.13.3}
      hk-a: {ipv4_address: $HOMEPORT_NET.21.3}
      hk-b: {ipv4_address: $HOMEPORT_NET.22.3}
      hk-c: {ipv4_address: $HOMEPORT_NET.23.3}
      ca-a: {ipv4_address: $HOMEPORT_NET.31.3}
      ca-b: {ipv4_address: $HOMEPORT_NET.32.3}
      ca-c: {ipv4_address: $HOMEPORT_NET.33.3}

networks:
  coordination: {ipam: {config: [{subnet: $HOMEPORT_NET.40.0/24}]}}
  sh-a: {ipam: {config: [{subnet: $HOMEPORT_NET.11.0/24}]}}
  sh-b: {ipam: {config: [{subnet: $HOMEPORT_NET.12.0/24}]}}
  sh-c: {ipam: {config: [{subnet: $HOMEPORT_NET.13.0/24}]}}
  hk-a: {ipam: {config: [{subnet: $HOMEPORT_NET.21.0/24}]}}
  hk-b: {ipam: {config: [{subnet: $HOMEPORT_NET.22.0/24}]}}
  hk-c: {ipam: {config: [{subnet: $HOMEPORT_NET.23.0/24}]}}
  ca-a: {ipam: {config: [{subnet: $HOMEPORT_NET.31.0/24}]}}
  ca-b: {ipam: {config: [{subnet: $HOMEPORT_NET.32.0/24}]}}
  ca-c: {ipam: {config: [{subnet: $HOMEPORT_NET.33.0/24}]}}

volumes:
  config:
  etcd-1:
  etcd-2:
  etcd-3:
  prometheus:
  sh:
  sh-replica-1:
  sh-replica-2:
  sh-replica-3:
  hk:
  hk-replica-1:
  hk-replica-2:
  hk-replica-3:
  ca:
  ca-replica-1:
  ca-replica-2:
  ca-replica-3:

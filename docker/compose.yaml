# Three regions with three zones each. Every zone has a node, a replica and a member of the region's
# etcd, and zone a also has a standalone gateway. README.md tells how to use the cluster.
#
# Each region has one network, so regions reach each other only through the WAN emulator. An address
# is $HOMEPORT_NET.<region>.<zone><role>, where the role is 1 for the node, 2 for the replica, 3 for
# etcd and 4 for the gateway. node-addresses.awk writes the same addresses into cluster.toml. The
# nodes also share the network of the global etcd, $HOMEPORT_NET.40.
version: "3.8"

# A container can read only those keys in this volume that belong to its `group_add`.
x-config: &config config:/etc/homeport:ro
# An anonymous volume keeps the audit log when a container is replaced.
x-audit: &audit /data/audit

x-homeport: &homeport
  image: homeport:latest
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on: {init: {condition: service_completed_successfully}}

# etcd/start.sh explains the variables SUBNET, HOSTS and MEMBER.
x-etcd: &etcd
  image: homeport-etcd:latest
  restart: unless-stopped
  stop_grace_period: 15s
  depends_on: {init: {condition: service_completed_successfully}}

services:
  # Node 1 of each region gets the directory that `homeport init` formats, and converts it. The
  # other nodes start on empty volumes and copy their rows.
  init:
    image: homeport:latest
    user: root
    network_mode: none
    command: ["/usr/share/homeport/init.sh", "--nodes"]
    environment: {HOMEPORT_NET: "$HOMEPORT_NET", HOMEPORT_SECURE: "$HOMEPORT_SECURE"}
    healthcheck: {disable: true}
    volumes:
      - config:/etc/homeport
      - sh-node-1:/data/sh
      - sh-replica-1:/data/sh/replica-1
      - sh-replica-2:/data/sh/replica-2
      - sh-replica-3:/data/sh/replica-3
      - hk-node-1:/data/hk
      - hk-replica-1:/data/hk/replica-1
      - hk-replica-2:/data/hk/replica-2
      - hk-replica-3:/data/hk/replica-3
      - ca-node-1:/data/ca
      - ca-replica-1:/data/ca/replica-1
      - ca-replica-2:/data/ca/replica-2
      - ca-replica-3:/data/ca/replica-3

  wan:
    <<: *homeport
    command: homeport-wan --cluster /etc/homeport/cluster.toml --config /etc/homeport/wan.toml
    healthcheck: {disable: true}
    volumes: [*config]
    networks:
      sh: {ipv4_address: $HOMEPORT_NET.1.2}
      hk: {ipv4_address: $HOMEPORT_NET.2.2}
      ca: {ipv4_address: $HOMEPORT_NET.3.2}

  prometheus:
    image: homeport-prometheus:latest
    restart: unless-stopped
    depends_on: {init: {condition: service_completed_successfully}}
    environment: {HOMEPORT_NET: "$HOMEPORT_NET"}
    volumes: [*config, "prometheus:/var/lib/prometheus"]
    ports: ["127.0.0.1:$HOMEPORT_PROMETHEUS_PORT:9090"]
    networks:
      sh: {ipv4_address: $HOMEPORT_NET.1.3}
      hk: {ipv4_address: $HOMEPORT_NET.2.3}
      ca: {ipv4_address: $HOMEPORT_NET.3.3}

  # The global coordination store.
  etcd-1:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 13 23 33, MEMBER: 1}
    volumes: [*config, "etcd-1:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.13}}
  etcd-2:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 13 23 33, MEMBER: 2}
    volumes: [*config, "etcd-2:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.23}}
  etcd-3:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.40", HOSTS: 13 23 33, MEMBER: 3}
    volumes: [*config, "etcd-3:/var/lib/etcd"]
    networks: {coordination: {ipv4_address: $HOMEPORT_NET.40.33}}

  # Zone a of sh.
  sh-node-1:
    <<: *homeport
    group_add: [sh-node-1, etcd-client]
    command: homeportd --region sh --role node --node 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.11:7101"}
    volumes: [*config, *audit, "sh-node-1:/data/sh"]
    networks:
      sh: {ipv4_address: $HOMEPORT_NET.1.11}
      coordination: {ipv4_address: $HOMEPORT_NET.40.111}
  sh-replica-1:
    <<: *homeport
    group_add: [sh-replica-1]
    command: homeportd --region sh --role replica --replica 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.12:7104"}
    volumes: [*config, *audit, "sh-replica-1:/data/sh/replica-1"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.12}}
  sh-etcd-1:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.1", HOSTS: 13 23 33, MEMBER: 1}
    volumes: [*config, "sh-etcd-1:/var/lib/etcd"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.13}}
  sh-gateway:
    <<: *homeport
    group_add: [sh-gateway]
    command: >-
      homeportd --region sh --role gateway --gateway tcp://$HOMEPORT_NET.1.14:7200
      --api $HOMEPORT_NET.1.14:7201 --http $HOMEPORT_NET.1.14:7202
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.14:7202"}
    volumes: [*config, *audit]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.14}}

  # Zone b of sh.
  sh-node-2:
    <<: *homeport
    group_add: [sh-node-2, etcd-client]
    command: homeportd --region sh --role node --node 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.21:7101"}
    volumes: [*config, "sh-node-2:/data"]
    networks:
      sh: {ipv4_address: $HOMEPORT_NET.1.21}
      coordination: {ipv4_address: $HOMEPORT_NET.40.112}
  sh-replica-2:
    <<: *homeport
    group_add: [sh-replica-2]
    command: homeportd --region sh --role replica --replica 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.22:7104"}
    volumes: [*config, *audit, "sh-replica-2:/data/sh/replica-2"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.22}}
  sh-etcd-2:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.1", HOSTS: 13 23 33, MEMBER: 2}
    volumes: [*config, "sh-etcd-2:/var/lib/etcd"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.23}}

  # Zone c of sh.
  sh-node-3:
    <<: *homeport
    group_add: [sh-node-3, etcd-client]
    command: homeportd --region sh --role node --node 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.31:7101"}
    volumes: [*config, "sh-node-3:/data"]
    networks:
      sh: {ipv4_address: $HOMEPORT_NET.1.31}
      coordination: {ipv4_address: $HOMEPORT_NET.40.113}
  sh-replica-3:
    <<: *homeport
    group_add: [sh-replica-3]
    command: homeportd --region sh --role replica --replica 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.1.32:7104"}
    volumes: [*config, *audit, "sh-replica-3:/data/sh/replica-3"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.32}}
  sh-etcd-3:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.1", HOSTS: 13 23 33, MEMBER: 3}
    volumes: [*config, "sh-etcd-3:/var/lib/etcd"]
    networks: {sh: {ipv4_address: $HOMEPORT_NET.1.33}}

  # Zone a of hk.
  hk-node-1:
    <<: *homeport
    group_add: [hk-node-1, etcd-client]
    command: homeportd --region hk --role node --node 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.11:7101"}
    volumes: [*config, *audit, "hk-node-1:/data/hk"]
    networks:
      hk: {ipv4_address: $HOMEPORT_NET.2.11}
      coordination: {ipv4_address: $HOMEPORT_NET.40.121}
  hk-replica-1:
    <<: *homeport
    group_add: [hk-replica-1]
    command: homeportd --region hk --role replica --replica 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.12:7104"}
    volumes: [*config, *audit, "hk-replica-1:/data/hk/replica-1"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.12}}
  hk-etcd-1:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.2", HOSTS: 13 23 33, MEMBER: 1}
    volumes: [*config, "hk-etcd-1:/var/lib/etcd"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.13}}
  hk-gateway:
    <<: *homeport
    group_add: [hk-gateway]
    command: >-
      homeportd --region hk --role gateway --gateway tcp://$HOMEPORT_NET.2.14:7200
      --api $HOMEPORT_NET.2.14:7201 --http $HOMEPORT_NET.2.14:7202
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.14:7202"}
    volumes: [*config, *audit]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.14}}

  # Zone b of hk.
  hk-node-2:
    <<: *homeport
    group_add: [hk-node-2, etcd-client]
    command: homeportd --region hk --role node --node 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.21:7101"}
    volumes: [*config, "hk-node-2:/data"]
    networks:
      hk: {ipv4_address: $HOMEPORT_NET.2.21}
      coordination: {ipv4_address: $HOMEPORT_NET.40.122}
  hk-replica-2:
    <<: *homeport
    group_add: [hk-replica-2]
    command: homeportd --region hk --role replica --replica 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.22:7104"}
    volumes: [*config, *audit, "hk-replica-2:/data/hk/replica-2"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.22}}
  hk-etcd-2:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.2", HOSTS: 13 23 33, MEMBER: 2}
    volumes: [*config, "hk-etcd-2:/var/lib/etcd"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.23}}

  # Zone c of hk.
  hk-node-3:
    <<: *homeport
    group_add: [hk-node-3, etcd-client]
    command: homeportd --region hk --role node --node 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.31:7101"}
    volumes: [*config, "hk-node-3:/data"]
    networks:
      hk: {ipv4_address: $HOMEPORT_NET.2.31}
      coordination: {ipv4_address: $HOMEPORT_NET.40.123}
  hk-replica-3:
    <<: *homeport
    group_add: [hk-replica-3]
    command: homeportd --region hk --role replica --replica 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.2.32:7104"}
    volumes: [*config, *audit, "hk-replica-3:/data/hk/replica-3"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.32}}
  hk-etcd-3:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.2", HOSTS: 13 23 33, MEMBER: 3}
    volumes: [*config, "hk-etcd-3:/var/lib/etcd"]
    networks: {hk: {ipv4_address: $HOMEPORT_NET.2.33}}

  # Zone a of ca.
  ca-node-1:
    <<: *homeport
    group_add: [ca-node-1, etcd-client]
    command: homeportd --region ca --role node --node 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.11:7101"}
    volumes: [*config, *audit, "ca-node-1:/data/ca"]
    networks:
      ca: {ipv4_address: $HOMEPORT_NET.3.11}
      coordination: {ipv4_address: $HOMEPORT_NET.40.131}
  ca-replica-1:
    <<: *homeport
    group_add: [ca-replica-1]
    command: homeportd --region ca --role replica --replica 1
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.12:7104"}
    volumes: [*config, *audit, "ca-replica-1:/data/ca/replica-1"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.12}}
  ca-etcd-1:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.3", HOSTS: 13 23 33, MEMBER: 1}
    volumes: [*config, "ca-etcd-1:/var/lib/etcd"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.13}}
  ca-gateway:
    <<: *homeport
    group_add: [ca-gateway]
    command: >-
      homeportd --region ca --role gateway --gateway tcp://$HOMEPORT_NET.3.14:7200
      --api $HOMEPORT_NET.3.14:7201 --http $HOMEPORT_NET.3.14:7202
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.14:7202"}
    volumes: [*config, *audit]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.14}}

  # Zone b of ca.
  ca-node-2:
    <<: *homeport
    group_add: [ca-node-2, etcd-client]
    command: homeportd --region ca --role node --node 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.21:7101"}
    volumes: [*config, "ca-node-2:/data"]
    networks:
      ca: {ipv4_address: $HOMEPORT_NET.3.21}
      coordination: {ipv4_address: $HOMEPORT_NET.40.132}
  ca-replica-2:
    <<: *homeport
    group_add: [ca-replica-2]
    command: homeportd --region ca --role replica --replica 2
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.22:7104"}
    volumes: [*config, *audit, "ca-replica-2:/data/ca/replica-2"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.22}}
  ca-etcd-2:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.3", HOSTS: 13 23 33, MEMBER: 2}
    volumes: [*config, "ca-etcd-2:/var/lib/etcd"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.23}}

  # Zone c of ca.
  ca-node-3:
    <<: *homeport
    group_add: [ca-node-3, etcd-client]
    command: homeportd --region ca --role node --node 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.31:7101"}
    volumes: [*config, "ca-node-3:/data"]
    networks:
      ca: {ipv4_address: $HOMEPORT_NET.3.31}
      coordination: {ipv4_address: $HOMEPORT_NET.40.133}
  ca-replica-3:
    <<: *homeport
    group_add: [ca-replica-3]
    command: homeportd --region ca --role replica --replica 3
    environment: {HOMEPORT_HTTP: "$HOMEPORT_NET.3.32:7104"}
    volumes: [*config, *audit, "ca-replica-3:/data/ca/replica-3"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.32}}
  ca-etcd-3:
    <<: *etcd
    environment: {SUBNET: "$HOMEPORT_NET.3", HOSTS: 13 23 33, MEMBER: 3}
    volumes: [*config, "ca-etcd-3:/var/lib/etcd"]
    networks: {ca: {ipv4_address: $HOMEPORT_NET.3.33}}

networks:
  sh: {ipam: {config: [{subnet: $HOMEPORT_NET.1.0/24}]}}
  hk: {ipam: {config: [{subnet: $HOMEPORT_NET.2.0/24}]}}
  ca: {ipam: {config: [{subnet: $HOMEPORT_NET.3.0/24}]}}
  coordination: {ipam: {config: [{subnet: $HOMEPORT_NET.40.0/24}]}}

volumes:
  config:
  prometheus:
  etcd-1:
  etcd-2:
  etcd-3:
  sh-node-1:
  sh-replica-1:
  sh-etcd-1:
  sh-node-2:
  sh-replica-2:
  sh-etcd-2:
  sh-node-3:
  sh-replica-3:
  sh-etcd-3:
  hk-node-1:
  hk-replica-1:
  hk-etcd-1:
  hk-node-2:
  hk-replica-2:
  hk-etcd-2:
  hk-node-3:
  hk-replica-3:
  hk-etcd-3:
  ca-node-1:
  ca-replica-1:
  ca-etcd-1:
  ca-node-2:
  ca-replica-2:
  ca-etcd-2:
  ca-node-3:
  ca-replica-3:
  ca-etcd-3:

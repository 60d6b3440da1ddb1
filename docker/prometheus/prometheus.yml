# Every Homeport process of compose.yaml. 10.77 becomes $HOMEPORT_NET when the container starts.
# For a plain cluster, start.sh removes the lines with `scheme` and `tls_config`.
global:
  scrape_interval: 5s

rule_files: [/etc/prometheus/alerts.yml]

scrape_configs:
  # These targets have no `node` label, because the metrics use it for the node that they describe.
  - job_name: node
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.1.11:7101"], labels: {region: sh, zone: a}}
      - {targets: ["10.77.1.21:7101"], labels: {region: sh, zone: b}}
      - {targets: ["10.77.1.31:7101"], labels: {region: sh, zone: c}}
      - {targets: ["10.77.2.11:7101"], labels: {region: hk, zone: a}}
      - {targets: ["10.77.2.21:7101"], labels: {region: hk, zone: b}}
      - {targets: ["10.77.2.31:7101"], labels: {region: hk, zone: c}}
      - {targets: ["10.77.3.11:7101"], labels: {region: ca, zone: a}}
      - {targets: ["10.77.3.21:7101"], labels: {region: ca, zone: b}}
      - {targets: ["10.77.3.31:7101"], labels: {region: ca, zone: c}}
  - job_name: replica
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.1.12:7104"], labels: {region: sh, zone: a, replica: "1"}}
      - {targets: ["10.77.1.22:7104"], labels: {region: sh, zone: b, replica: "2"}}
      - {targets: ["10.77.1.32:7104"], labels: {region: sh, zone: c, replica: "3"}}
      - {targets: ["10.77.2.12:7104"], labels: {region: hk, zone: a, replica: "1"}}
      - {targets: ["10.77.2.22:7104"], labels: {region: hk, zone: b, replica: "2"}}
      - {targets: ["10.77.2.32:7104"], labels: {region: hk, zone: c, replica: "3"}}
      - {targets: ["10.77.3.12:7104"], labels: {region: ca, zone: a, replica: "1"}}
      - {targets: ["10.77.3.22:7104"], labels: {region: ca, zone: b, replica: "2"}}
      - {targets: ["10.77.3.32:7104"], labels: {region: ca, zone: c, replica: "3"}}
  - job_name: gateway
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.1.14:7202"], labels: {region: sh, zone: a}}
      - {targets: ["10.77.2.14:7202"], labels: {region: hk, zone: a}}
      - {targets: ["10.77.3.14:7202"], labels: {region: ca, zone: a}}

# Every process of compose.daemons.yaml, by the addresses that docker/addresses.awk gives; 10.77 becomes $HOMEPORT_NET when the container starts.
# For a plain cluster, start.sh removes the lines with `scheme` and `tls_config`.
global:
  scrape_interval: 5s

rule_files: [/etc/prometheus/alerts.yml]

scrape_configs:
  - job_name: region
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.11.10:7101"], labels: {region: sh}}
      - {targets: ["10.77.21.10:7110"], labels: {region: hk}}
      - {targets: ["10.77.31.10:7119"], labels: {region: ca}}
  - job_name: replica
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.11.11:7104"], labels: {region: sh, replica: "1"}}
      - {targets: ["10.77.12.11:7106"], labels: {region: sh, replica: "2"}}
      - {targets: ["10.77.13.11:7108"], labels: {region: sh, replica: "3"}}
      - {targets: ["10.77.21.11:7113"], labels: {region: hk, replica: "1"}}
      - {targets: ["10.77.22.11:7115"], labels: {region: hk, replica: "2"}}
      - {targets: ["10.77.23.11:7117"], labels: {region: hk, replica: "3"}}
      - {targets: ["10.77.31.11:7122"], labels: {region: ca, replica: "1"}}
      - {targets: ["10.77.32.11:7124"], labels: {region: ca, replica: "2"}}
      - {targets: ["10.77.33.11:7126"], labels: {region: ca, replica: "3"}}
  - job_name: gateway
    scheme: https
    tls_config: {ca_file: /etc/homeport/certs/ca.crt}
    static_configs:
      - {targets: ["10.77.11.12:7202"], labels: {region: sh}}
      - {targets: ["10.77.21.12:7202"], labels: {region: hk}}
      - {targets: ["10.77.31.12:7202"], labels: {region: ca}}

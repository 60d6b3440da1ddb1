FROM debian:bookworm-slim
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends prometheus \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY prometheus.yml daemons.yml alerts.yml /etc/prometheus/
ENV SCRAPE_CONFIG=prometheus.yml
USER prometheus
CMD ["sh", "-c", "sed \"s/10\\.77\\./$HOMEPORT_NET./\" /etc/prometheus/$SCRAPE_CONFIG >/tmp/prometheus.yml \
     && exec prometheus --config.file=/tmp/prometheus.yml --storage.tsdb.path=/var/lib/prometheus/metrics2 --storage.tsdb.retention.time=2d"]

FROM debian:bookworm-slim
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends prometheus \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY prometheus.yml daemons.yml alerts.yml /etc/prometheus/
COPY start.sh /usr/share/homeport/
ENV SCRAPE_CONFIG=prometheus.yml
USER prometheus
CMD ["/usr/share/homeport/start.sh"]

FROM debian:bookworm-slim
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends etcd-server \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* \
 && mkdir -p /var/lib/etcd/data && chown -R etcd: /var/lib/etcd
# The group that may read the members' keys, with its number in docker/Dockerfile.
RUN groupadd --gid 989 etcd-member && usermod --append --groups etcd-member etcd
COPY start.sh /usr/share/homeport/
USER etcd
# With client certificates, the package `auth` would warn at every HTTP request that it ignores the
# common name.
ENV ETCD_DATA_DIR=/var/lib/etcd/data ETCD_LOG_LEVEL=warn ETCD_LOG_PACKAGE_LEVELS=auth=ERROR
CMD ["/usr/share/homeport/start.sh"]

# The chart's image: the one that docker/image.sh makes, and etcd, which each pod also runs.
#
#   docker build -t homeport-kubernetes:0.4.0 packaging/helm
ARG BASE=homeport:latest
FROM $BASE
USER root
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      etcd-server etcd-client \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
# Kubernetes can check runAsNonRoot only against a number.
USER 990
HEALTHCHECK NONE
CMD ["homeport", "host", "run"]

# Homeport's programs on Debian 12. Build with docker/image.sh, which sees to the base image and passes what the machine's
# apt needs.
#
#   base      what the programs need
#   build     compiles them from this tree
#   runtime   both together

FROM debian:bookworm-slim AS base
# More of Debian: libicu72 where names are of all scripts.
ARG PACKAGES=
# librocksdb7.8: for the compressors that it depends on, and for the earlier builds that an upgrade is tried from.
# libcapnp and libtcmalloc: only for those builds, which do not use Cap'n Proto's RPC or compiler.
# curl: for the health check.
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      libcapnp-0.9.2 libcpp-httplib0.11 libcurl4 libfmt9 libprometheus-cpp-core1.0 librocksdb7.8 libsodium23 libspdlog1.10 libtcmalloc-minimal4 \
      libtomlplusplus3 libxxhash0 libzmq5 libzstd1 libssl3 libcjose0 libjansson4 curl $PACKAGES \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/*.log /var/log/apt/* \
      /var/cache/debconf/* /var/lib/dpkg/*-old /var/lib/dpkg/info/*.symbols \
      /usr/lib/*/libcapnp-rpc-* /usr/lib/*/libcapnpc-* /usr/lib/*/libkj-http-* \
 && useradd --system --uid 990 --home-dir /data --shell /usr/sbin/nologin homeport \
 && mkdir -p /data/audit /etc/homeport && chown -R homeport: /data
# certs.sh makes each key readable by one of these groups. etcd/Dockerfile also has etcd-member.
RUN groupadd --system --gid 989 etcd-member && groupadd --system etcd-client \
 && for region in sh hk ca; do \
      for process in node node-1 node-2 node-3 replica-1 replica-2 replica-3 gateway; do \
        groupadd --system $region-$process || exit 1; \
      done; \
    done
COPY docker/healthcheck.sh docker/init.sh docker/certs.sh docker/addresses.awk \
     docker/node-addresses.awk /usr/share/homeport/
ENV HOMEPORT_CONFIG=/etc/homeport/cluster.toml
USER homeport
WORKDIR /data
HEALTHCHECK --interval=5s --timeout=3s --start-period=20s --retries=3 CMD ["/usr/share/homeport/healthcheck.sh"]
CMD ["homeportd", "--help"]

FROM debian:bookworm-slim AS build
COPY scripts/install-deps.sh /src/scripts/
RUN /src/scripts/install-deps.sh
COPY . /src
WORKDIR /src
# A mirror for npm, which installs the console's chart library.
ARG npm_config_registry
RUN cmake --preset release --log-level=WARNING \
 && cmake --build build --target homeport homeportd homeport-wan \
 && mkdir /programs \
 && for program in homeport homeportd homeport-wan; do strip -o /programs/$program build/bin/$program; done

FROM base AS runtime
COPY --from=build /programs/ /usr/bin/
# A library that is missing is seen here, not when a container starts.
RUN homeport --help >/dev/null && homeportd --version && homeport-wan --help >/dev/null

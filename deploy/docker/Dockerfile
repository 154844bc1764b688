# Build from the top of the repository:
#   docker build -f deploy/docker/Dockerfile -t decree .
ARG BASE=docker.io/library/debian:12-slim

FROM ${BASE} AS build
WORKDIR /src
COPY deploy/packages.sh deploy/
RUN deploy/packages.sh --package
COPY . .
RUN cp "$(deploy/package.sh -DDECREE_TESTS=OFF)" /decree.deb

FROM ${BASE}
RUN --mount=type=bind,from=build,source=/decree.deb,target=/tmp/decree.deb \
    groupadd --gid 10001 decree && useradd --uid 10001 --gid decree --home-dir /var/lib/decree --shell /usr/sbin/nologin decree && \
    apt-get update -q && apt-get install -q -y --no-install-recommends /tmp/decree.deb && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY --chmod=755 deploy/docker/healthcheck.sh /usr/local/bin/decree-healthcheck

USER 10001:10001
ENV DECREED_DATA=/var/lib/decree DECREED_LISTEN_CLIENT=0.0.0.0:7001 DECREED_LISTEN_PEER=0.0.0.0:7101 \
    DECREED_LISTEN_HTTP=127.0.0.1:7201 DECREE_ENDPOINTS=127.0.0.1:7001
# A cluster of one node, unless these are set otherwise.
ENV DECREED_CLUSTER=decree DECREED_MEMBERS=1=127.0.0.1:7101,127.0.0.1:7001 DECREED_SELF=127.0.0.1:7101
VOLUME /var/lib/decree
EXPOSE 7001 7101
HEALTHCHECK --interval=10s --timeout=5s --start-period=5m CMD ["decree-healthcheck"]
CMD ["decreed", "run"]

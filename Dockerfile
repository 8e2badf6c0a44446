# An image with Firesteel, Java, Python and Spark. See docs/getting-started/containers.md.
#
#   docker build -t firesteel --build-arg SPARK_VERSION=4.3.0 .
FROM docker.io/library/golang:1.27-bookworm AS build
# The image sets "local", so a cached one would build without the security fixes of go.mod's toolchain.
ENV GOTOOLCHAIN=auto
WORKDIR /src
COPY go.mod go.sum go.work go.work.sum ./
RUN go mod download
COPY . .
# What --version reports. The default is that of a source build without its commit, such as 1.2.3-dev.
ARG VERSION=""
RUN CGO_ENABLED=0 go build -trimpath \
    -ldflags "-s -w -X github.com/firesteel/firesteel/internal/version.release=$VERSION" \
    -o /out/ ./cmd/clusterd ./cmd/clusterctl
RUN scripts/licenses >/THIRD_PARTY_NOTICES

FROM docker.io/library/debian:bookworm-slim
# Spark's scripts need ps, and the Kubernetes provider of worker pools needs kubectl.
RUN apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates kubernetes-client openjdk-17-jre-headless procps \
        python3-venv && \
    rm -rf /var/lib/apt/lists/*
ARG SPARK_VERSION=3.5.9
# Spark Connect servers need Spark 4, and the packages of "connect" for Python functions.
RUN case $SPARK_VERSION in 3.*) extras="" ;; *) extras="[connect]" ;; esac && \
    python3 -m venv /opt/venv && /opt/venv/bin/pip install --no-cache-dir "pyspark$extras==$SPARK_VERSION"
RUN ln -s /opt/venv/lib/python3*/site-packages/pyspark /opt/spark
# A new volume gets the owner of its mount point.
RUN groupadd --gid 10001 firesteel && \
    useradd --uid 10001 --gid 10001 --no-log-init --home-dir /var/lib/firesteel firesteel && \
    install -d -o firesteel -g firesteel -m 0700 /var/lib/firesteel /var/lib/firesteel/.config \
        /run/firesteel/master /run/firesteel/worker /run/firesteel/client /srv/firesteel
COPY --from=build /out/ /opt/firesteel/bin/
COPY --from=build /THIRD_PARTY_NOTICES /opt/firesteel/
COPY LICENSE /opt/firesteel/
COPY packaging/container/entrypoint /opt/firesteel/bin/
# Library sets, such as "s3 delta postgresql". See docs/reference/libraries.md.
ARG LIBRARIES=""
RUN [ -z "$LIBRARIES" ] || /opt/firesteel/bin/clusterctl libraries add --spark-home /opt/spark $LIBRARIES
ENV PATH=/opt/firesteel/bin:/opt/spark/bin:/opt/venv/bin:/usr/bin:/bin \
    SPARK_HOME=/opt/spark \
    SPARK_WORKER_DIR=/var/lib/firesteel/work \
    LANG=C.UTF-8
# Kubernetes can verify runAsNonRoot only for a number. A worker is started as root to switch accounts; see the entrypoint.
USER 10001:10001
WORKDIR /var/lib/firesteel
VOLUME /var/lib/firesteel
ENTRYPOINT ["/bin/sh", "/opt/firesteel/bin/entrypoint"]

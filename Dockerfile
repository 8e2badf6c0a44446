# An image with Firesteel, Java and Python, without Spark: mount a Spark home, or build an image on top of this one.
# It contains the Debian package, so build that first:
#
#   ./scripts/package && podman build -t firesteel .
FROM docker.io/library/debian:bookworm-slim
COPY dist/firesteel_*.deb /tmp/
RUN apt-get update && \
    apt-get install -y --no-install-recommends /tmp/firesteel_*.deb openjdk-17-jre-headless python3 procps && \
    rm -rf /var/lib/apt/lists/* /tmp/*.deb
# Containers on loopback share the key of gossip by a volume at ~/.config (docs/production.md).
RUN install -d -o firesteel /var/lib/firesteel /var/lib/firesteel/.config && usermod --home /var/lib/firesteel firesteel
USER firesteel
WORKDIR /var/lib/firesteel
VOLUME /var/lib/firesteel
# clusterd reaps orphans, as process 1 has to.
ENTRYPOINT ["/usr/bin/clusterd"]

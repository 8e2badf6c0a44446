# A Firesteel cluster with three masters, two workers and Spark. Authentication and encryption are on,
# and only the web UI and Spark Connect are published, on localhost. See docs/getting-started/containers.md.
#
#   docker compose up --detach --wait
#   docker compose exec client pyspark
name: firesteel

x-common: &common
  build:
    context: .
    args:
      SPARK_VERSION: ${SPARK_VERSION:-3.5.9}
      LIBRARIES: ${LIBRARIES:-}
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-master: &master
  <<: *common
  restart: unless-stopped
  environment:
    FIRESTEEL_DATA_DIR: /var/lib/firesteel/master
    FIRESTEEL_CONNECT_PORT: "15002"
    FIRESTEEL_TOKEN_FILE: /run/firesteel/master/token
    FIRESTEEL_TOKEN: ${MASTER_TOKEN:-}
  depends_on:
    setup: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, sh, /opt/firesteel/bin/entrypoint, ready, "8080"]
    interval: 5s
    start_period: 60s

x-worker: &worker
  <<: *common
  restart: unless-stopped
  stop_grace_period: 30s
  # The entrypoint gives up root, and keeps these capabilities to run each user's work under a separate account.
  user: "0:0"
  cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL, SETGID, SETUID]
  environment:
    FIRESTEEL_TOKEN_FILE: /run/firesteel/worker/token
    FIRESTEEL_TOKEN: ${WORKER_TOKEN:-}
    SPARK_WORKER_CORES: ${WORKER_CORES:-2}
    SPARK_WORKER_MEMORY: ${WORKER_MEMORY:-2g}
    SPARK_WORKER_OPTS: -Dspark.firesteel.storage.dir=/srv/firesteel
  depends_on:
    setup: {condition: service_completed_successfully}
  healthcheck:
    test: [CMD, sh, /opt/firesteel/bin/entrypoint, ready, "8081"]
    interval: 5s
    start_period: 60s

services:
  # Creates the certificate authority and the tokens at the first start, and exits.
  setup:
    <<: *common
    command: setup m1 m2 m3
    environment:
      FIRESTEEL_DATA_DIR: /var/lib/firesteel/master
    volumes:
      - m1:/var/lib/firesteel
      - master-token:/run/firesteel/master
      - worker-token:/run/firesteel/worker
      - client-secrets:/run/firesteel/client

  m1:
    <<: *master
    hostname: m1
    command: master --id m1 --host m1
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:15002:15002"]
    volumes: [m1:/var/lib/firesteel, master-token:/run/firesteel/master:ro]
  m2:
    <<: *master
    hostname: m2
    command: master --id m2 --host m2
    ports: ["127.0.0.1:8081:8080"]
    volumes: [m2:/var/lib/firesteel, master-token:/run/firesteel/master:ro]
  m3:
    <<: *master
    hostname: m3
    command: master --id m3 --host m3
    ports: ["127.0.0.1:8082:8080"]
    volumes: [m3:/var/lib/firesteel, master-token:/run/firesteel/master:ro]

  w1:
    <<: *worker
    hostname: w1
    command: worker --id w1 --host w1 --data-dir /var/lib/firesteel/worker spark://m1:7077,m2:7077,m3:7077
    volumes: [w1:/var/lib/firesteel, storage:/srv/firesteel, worker-token:/run/firesteel/worker:ro]
  w2:
    <<: *worker
    hostname: w2
    command: worker --id w2 --host w2 --data-dir /var/lib/firesteel/worker spark://m1:7077,m2:7077,m3:7077
    volumes: [w2:/var/lib/firesteel, storage:/srv/firesteel, worker-token:/run/firesteel/worker:ro]

  # Has spark-submit, pyspark and clusterctl, set up for this cluster.
  client:
    <<: *common
    hostname: client
    command: client m1 m2 m3
    init: true
    restart: unless-stopped
    environment:
      SPARK_CONF_DIR: /run/firesteel/client
    volumes: [client:/var/lib/firesteel, client-secrets:/run/firesteel/client:ro]
    depends_on:
      m1: {condition: service_healthy}
      m2: {condition: service_healthy}
      m3: {condition: service_healthy}
    healthcheck:
      test: [CMD, clusterctl, whoami]
      interval: 5s
      start_period: 60s

volumes:
  m1:
  m2:
  m3:
  w1:
  w2:
  storage:
  client:
  master-token:
  worker-token:
  client-secrets:

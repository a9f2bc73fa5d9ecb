# Three disposable nodes on PostgreSQL. See docs/operations/deployment.md for the variables.
name: troupe

x-environment: &environment
  TROUPE_APP: ${TROUPE_APP:-healing}
  TROUPE_STORE: postgres://troupe@postgres/troupe
  PGPASSWORD: ${POSTGRES_PASSWORD:?set it to a random value}
  TROUPE_CLUSTER_SECRET: ${TROUPE_CLUSTER_SECRET:?set it to a random value and keep it}
  TROUPE_ADMIN_TOKEN: ${TROUPE_ADMIN_TOKEN:?set it to a random value}
  TROUPE_LISTEN: /ip4/0.0.0.0/tcp/4001
  TROUPE_THREADS: '2'
  # Within stop_grace_period.
  TROUPE_STOP_TIMEOUT: 80s
  # Plain HTTP, published on the host's loopback only.
  TROUPE_HTTP: 0.0.0.0:7400
  TROUPE_BEHIND_PROXY: 'true'
  TROUPE_ALLOWED_HOST: ${TROUPE_ALLOWED_HOST:-localhost}

x-node: &node
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
  environment: *environment
  depends_on:
    postgres:
      condition: service_healthy
  restart: unless-stopped
  stop_grace_period: 90s
  init: true
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  n1:
    <<: *node
    command: serve --name n1 --announce /dns4/n1/tcp/4001
    ports: ['127.0.0.1:7400:7400']
  n2:
    <<: *node
    command: serve --name n2 --announce /dns4/n2/tcp/4001
    ports: ['127.0.0.1:7401:7400']
  n3:
    <<: *node
    command: serve --name n3 --announce /dns4/n3/tcp/4001
    ports: ['127.0.0.1:7402:7400']
  postgres:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: troupe
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set it to a random value}
    volumes: ['database:/var/lib/postgresql/data']
    healthcheck:
      # TCP, because the temporary server of the first start already answers on the Unix socket.
      test: [CMD, pg_isready, --host=127.0.0.1, --username=troupe]
      interval: 2s
      retries: 30

volumes:
  database:

# Five independent lock nodes, a store, workers, and the gateway with the dashboard.
#
#   docker compose up --build --detach
#   docker compose up --detach --scale worker=8
#   docker compose exec gateway cat tokens/admin    # the token for http://127.0.0.1:7700
#
# The chat example, at http://127.0.0.1:8000:
#
#   docker compose --profile chat up --build --detach
#
# With the profile `failover` the store has two replicas and three Sentinels, and starts empty
# (docs/operate/store-and-failover.md):
#
#   export STORE_URL='redis+sentinel://sentinel-1,sentinel-2,sentinel-3/holdfast'
#   docker compose --profile failover up --build --detach
#
# Only the gateway and the chat are published, and only for this machine. The others share a network of their own.
# The first start generates the password of the servers and the token of the gateway, and no log shows them.
# The settings are those of `holdfast cluster up`; a test compares the two.

x-redis: &redis
  image: redis:7.2-bookworm
  restart: unless-stopped
  # Time for a last fsync.
  stop_grace_period: 30s
  healthcheck:
    # PONG, and not the error of a server that still loads its data.
    test: ["CMD-SHELL", "[ \"$$(REDISCLI_AUTH=$$(cat /secrets/password) redis-cli ping)\" = PONG ]"]
    interval: 5s
    timeout: 3s
    retries: 12
  depends_on:
    secrets: { condition: service_completed_successfully }

# A lock node keeps what it promised: every write is on the disk before it is answered, and nothing is evicted.
x-node: &node
  <<: *redis
  command:
    - redis-server
    - --appendonly
    - "yes"
    - --appendfsync
    - always
    - --no-appendfsync-on-rewrite
    - "no"
    - --save
    - ""
    - --maxmemory-policy
    - noeviction
    # Proves after a restart that the data are the node's own. A replica of it must not have this name.
    - --syslog-ident
    - holdfast-node
    - --include
    - /secrets/redis.conf

# A server of the replicated store. The Sentinels write its role into its file, so the file is made only once. Docker
# can restart a primary before they notice, and its replicas then copy it: so it syncs every write.
x-replicated: &replicated
  <<: *redis
  profiles: ["failover"]
  command:
    - sh
    - -c
    - >-
      [ -s redis.conf ] || {
      printf '%s\n' 'appendonly yes' 'appendfsync always' 'save ""' 'maxmemory-policy noeviction'
      'stream-node-max-bytes 512' 'hash-max-ziplist-value 512' 'repl-diskless-sync-delay 0'
      "replica-announce-ip $$HOSTNAME";
      [ "$$HOSTNAME" = replicated-1 ] || echo 'replicaof replicated-1 6379';
      } >redis.conf;
      exec docker-entrypoint.sh redis-server redis.conf --include /secrets/redis.conf

x-sentinel: &sentinel
  <<: *redis
  profiles: ["failover"]
  # A stopped container has no name. A Sentinel stalls while it asks outside for it, so this look-up fails at once.
  dns: 127.0.0.1
  command:
    - sh
    - -c
    - >-
      [ -s sentinel.conf ] ||
      printf 'sentinel %s\n' 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $$HOSTNAME"
      'monitor holdfast replicated-1 6379 2' 'down-after-milliseconds holdfast 2000' 'failover-timeout holdfast 6000'
      >sentinel.conf;
      grep -q auth-pass sentinel.conf || echo "sentinel auth-pass holdfast $$(cat /secrets/password)" >>sentinel.conf;
      exec docker-entrypoint.sh redis-server sentinel.conf --include /secrets/redis.conf --sentinel
  healthcheck:
    test:
      - CMD-SHELL
      - REDISCLI_AUTH=$$(cat /secrets/password) redis-cli -p 26379 sentinel ckquorum holdfast | grep -q ^OK
    interval: 5s
    timeout: 3s
    retries: 12
  depends_on:
    replicated-1: { condition: service_healthy }
    replicated-2: { condition: service_healthy }
    replicated-3: { condition: service_healthy }

services:
  # Generates the password, once. The containers have different users, and only root can open a volume on the host.
  secrets:
    image: redis:7.2-bookworm
    entrypoint: ["sh", "-ec"]
    command:
      - >-
        cd /secrets;
        [ -s password ] || { od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >new; sync new; mv new password; };
        printf '%s %s\n' requirepass "$$(cat password)" masterauth "$$(cat password)" >new;
        mv new redis.conf
    volumes: ["secrets:/secrets"]

  node-1:
    <<: *node
    volumes: ["node-1:/data", "secrets:/secrets:ro"]
  node-2:
    <<: *node
    volumes: ["node-2:/data", "secrets:/secrets:ro"]
  node-3:
    <<: *node
    volumes: ["node-3:/data", "secrets:/secrets:ro"]
  node-4:
    <<: *node
    volumes: ["node-4:/data", "secrets:/secrets:ro"]
  node-5:
    <<: *node
    volumes: ["node-5:/data", "secrets:/secrets:ro"]

  # Jobs, runs and resources.
  store-1:
    <<: *redis
    command:
      - redis-server
      - --appendonly
      - "yes"
      - --appendfsync
      - always
      - --no-appendfsync-on-rewrite
      - "no"
      - --save
      - ""
      - --maxmemory-policy
      - noeviction
      - --stream-node-max-bytes
      - "512"
      - --hash-max-ziplist-value
      - "512"
      - --include
      - /secrets/redis.conf
    volumes: ["store-1:/data", "secrets:/secrets:ro"]

  replicated-1:
    <<: *replicated
    hostname: replicated-1
    volumes: ["replicated-1:/data", "secrets:/secrets:ro"]
  replicated-2:
    <<: *replicated
    hostname: replicated-2
    volumes: ["replicated-2:/data", "secrets:/secrets:ro"]
  replicated-3:
    <<: *replicated
    hostname: replicated-3
    volumes: ["replicated-3:/data", "secrets:/secrets:ro"]
  sentinel-1:
    <<: *sentinel
    hostname: sentinel-1
    volumes: ["sentinel-1:/data", "secrets:/secrets:ro"]
  sentinel-2:
    <<: *sentinel
    hostname: sentinel-2
    volumes: ["sentinel-2:/data", "secrets:/secrets:ro"]
  sentinel-3:
    <<: *sentinel
    hostname: sentinel-3
    volumes: ["sentinel-3:/data", "secrets:/secrets:ro"]

  # Makes the nodes a lock cluster, once; afterwards it finds nothing to do. It also builds the image for the others.
  locks:
    image: holdfast
    build: .
    command: ["cluster", "init"]
    init: true
    restart: on-failure
    volumes: ["secrets:/secrets:ro"]
    environment: &servers
      HOLDFAST_NODES: "redis://node-1:6379,redis://node-2:6379,redis://node-3:6379,redis://node-4:6379,redis://node-5:6379"
      HOLDFAST_STORE: "${STORE_URL:-redis://store-1:6379}"
      HOLDFAST_NODES_PASSWORD_FILE: /secrets/password
      HOLDFAST_STORE_PASSWORD_FILE: /secrets/password
      HOLDFAST_SENTINEL_PASSWORD_FILE: /secrets/password
    depends_on:
      node-1: { condition: service_healthy }
      node-2: { condition: service_healthy }
      node-3: { condition: service_healthy }
      node-4: { condition: service_healthy }
      node-5: { condition: service_healthy }

  # Scales with --scale worker=N, and therefore has neither a name nor a port of its own.
  worker:
    image: holdfast
    pull_policy: never
    command: ["worker", "high", "default", "low"]
    init: true
    restart: unless-stopped
    # Running jobs may finish.
    stop_grace_period: 60s
    volumes: ["secrets:/secrets:ro", "liveness:/dev/shm"]
    environment: *servers
    depends_on:
      locks: { condition: service_completed_successfully }
      store-1: { condition: service_healthy }

  # The first start makes a token that allows everything, and saves it as tokens/admin.
  gateway:
    image: holdfast
    pull_policy: never
    entrypoint: ["sh", "-c"]
    command:
      - >-
        [ -s tokens/file ] || (umask 077;
        holdfast serve token admin --file tokens/file --scope read --scope run --scope approve --scope operate
        >tokens/admin);
        exec holdfast serve --host 0.0.0.0 --tokens tokens/file
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1:7700:7700"]
    volumes: ["tokens:/home/holdfast/tokens", "secrets:/secrets:ro", "liveness:/dev/shm"]
    environment: *servers
    depends_on:
      locks: { condition: service_completed_successfully }
      store-1: { condition: service_healthy }

  # A Python application that is its own worker. Set CHAT_MODEL and OPENAI_API_KEY for a real model.
  chat:
    profiles: ["chat"]
    build: { context: ., target: chat }
    init: true
    restart: unless-stopped
    # Running steps may finish.
    stop_grace_period: 60s
    ports: ["127.0.0.1:8000:8000"]
    volumes: ["bank:/home/holdfast/bank", "secrets:/secrets:ro", "liveness:/dev/shm"]
    environment:
      <<: *servers
      CHAT_MODEL: "${CHAT_MODEL:-}"
      OPENAI_API_KEY: "${OPENAI_API_KEY:-}"
    depends_on:
      locks: { condition: service_completed_successfully }
      store-1: { condition: service_healthy }

volumes:
  # Here a worker sees that another one has died, and takes its work over at once.
  liveness: { driver_opts: { type: tmpfs, device: tmpfs, o: "mode=1777" } }
  bank:
  secrets:
  tokens:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:
  store-1:
  replicated-1:
  replicated-2:
  replicated-3:
  sentinel-1:
  sentinel-2:
  sentinel-3:

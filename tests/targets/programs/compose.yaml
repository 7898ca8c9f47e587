# Four of logging_replica.py, which start only if they find what a set-up service made, and their secret.
x-node: &node
  image: not-built
  working_dir: /app
  entrypoint: [sh, -c, 'test "$$(cat /made/key /run/secrets/token)" = "made$TOKEN" && exec $PYTHON -IS replica.py $$0']
  expose: [7000]
  restart: always
  secrets: [token]
  volumes: ["./logging_replica.py:/app/replica.py:ro", "made:/made"]
  depends_on: { keys: { condition: service_completed_successfully } }
  healthcheck: { test: test -f /made/key, interval: 1s }
services:
  node1: { <<: *node, command: "0", networks: { default: { ipv4_address: 10.1.0.1 } } }
  node2: { <<: *node, command: "1", networks: { default: { ipv4_address: 10.1.0.2 } } }
  node3: { <<: *node, command: "2", networks: { default: { ipv4_address: 10.1.0.3 } } }
  node10: { <<: *node, command: "3", networks: { default: { ipv4_address: 10.1.0.4 } }, environment: [FORK_AT] }
  keys:
    image: not-built
    command: sh -c "printf made >/made/key"
    volumes: ["made:/made"]
volumes:
  made:
secrets:
  token: { environment: TOKEN }

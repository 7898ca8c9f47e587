# Four validators with an application each, three nodes that do not vote, and a genesis step. See parts.py.
x-node: &node
  image: node
  entrypoint: [$PYTHON, -IS, /app/parts.py]
  expose: [7000]
  volumes: [".:/app:ro", "made:/made", /data]
x-app: &app
  image: app
  command: [$PYTHON, -IS, /app/parts.py, serve]
  volumes: [".:/app:ro", /data]
services:
  validator0: { <<: *node, command: "0 app0:5000", networks: { default: { ipv4_address: 10.1.0.1 } } }
  validator1: { <<: *node, command: "1 app1:5000", networks: { default: { ipv4_address: 10.1.0.2 } } }
  validator2: { <<: *node, command: "2 app2:5000", networks: { default: { ipv4_address: 10.1.0.3 } } }
  validator3:
    <<: *node
    command: 3 app3:5000
    networks: { default: { ipv4_address: 10.1.0.4 } }
    depends_on: { app3: { condition: service_healthy } }
  rpc1: { <<: *node, command: "4", networks: { default: { ipv4_address: 10.1.0.5 } } }
  rpc2: { <<: *node, command: "5", networks: { default: { ipv4_address: 10.1.0.6 } } }
  seed: { <<: *node, command: "6", networks: { default: { ipv4_address: 10.1.0.7 } } }
  app0: { <<: *app, networks: { default: { ipv4_address: 10.1.1.1 } } }
  app1: *app
  app2: { <<: *app, environment: ["LIMIT=${FAIL_AT:--1}"] }
  app3: { <<: *app, healthcheck: { test: "grep :1388 /proc/net/tcp && test -f /data/synced", interval: 0.2s } }
  make-genesis: { image: node, command: "sh -c 'sleep 1; touch /made/genesis'", volumes: ["made:/made"] }
volumes:
  made:

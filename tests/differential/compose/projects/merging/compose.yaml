include: [part/compose.yaml]
x-first: &first { user: first, hostname: first }
x-second: &second { user: second, working_dir: /second }
services:
  node1:
    <<: [*first, *second]
    extends: { file: base/common.yaml, service: node }
    hostname: own
    environment: [B=node1]
    ports: ["127.0.0.1:8000-8001:7000-7001/udp", 9000, { target: 9001 }, "[::1]:1:2"]
    volumes: ["data:/data/", /scratch, "~/x:/x:z,ro", { type: tmpfs, target: /fast }]
    secrets: [key, { source: token, target: other }]
    configs: [{ source: peers, target: /etc/peers }, peers]
    networks: { net: { ipv4_address: 10.5.0.2, aliases: [seed] } }
  node2:
    extends: node1
    command: !reset null
    networks: !override [net]
    depends_on: [node1]
    links: ["part:alias"]
    deploy: { replicas: 2 }
networks: { net: {} }
volumes: { data: {}, bound: { driver_opts: { type: none, o: bind, device: /srv } } }
secrets: { key: { file: base/common.yaml }, token: { environment: FROM_SHELL } }
configs: { peers: { content: "node1 $FROM_SHELL" } }

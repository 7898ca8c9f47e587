services:
  node:
    build: { context: ., args: { A: 1 } }
    command: ./node
    environment: { A: base, B: base }
    volumes: ["./keys:/keys:ro", "../old:/data"]
    healthcheck: { test: [CMD, ping], interval: 2s }

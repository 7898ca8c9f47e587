services:
  node1:
    build: { args: [B=2], target: last }
    command: [other]
    environment: { A: changed, C: override }
    healthcheck: { test: [CMD, other] }
    ports: !override ["1:1"]
    volumes: ["bound:/data", "./more:/more"]
    tmpfs: /run:size=1m
  node2:
    healthcheck: { disable: true }
    volumes: !reset []
    depends_on: { node1: { condition: service_healthy } }
  part:
    user: changed
    environment: { GONE: !reset null }
---
services:
  node2:
    expose: [7100-7102]

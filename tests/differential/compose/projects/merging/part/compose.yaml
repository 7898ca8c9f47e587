services:
  part:
    image: tool:$TAG
    command: $FROM_SHELL
    volumes: [".:/here"]
    environment: { GONE: 1, KEPT: 2 }

# Four replicas of a small PBFT ledger, and a client. Run 'python3 make_keys.py' first.
x-ledger: &ledger
  build: .
  environment:
    PEERS: node1:7000,node2:7000,node3:7000,node4:7000

x-replica: &replica
  <<: *ledger
  volumes:
    - ./keys:/app/keys:ro # test keys; in production a replica would get only its own private key
    - /app/data

services:
  node1:
    <<: *replica
    command: python3 server.py 1
  node2:
    <<: *replica
    command: python3 server.py 2
  node3:
    <<: *replica
    command: python3 server.py 3
  node4:
    <<: *replica
    command: python3 server.py 4
  client:
    <<: *ledger
    command: python3 load.py
    depends_on: [node1, node2, node3, node4]

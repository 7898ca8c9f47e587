# Each dial is made once, so it fails if its service was not awaited. For virtual time.
x-python: &python
  image: not-built
  entrypoint:
    - $PYTHON
    - -ISc
    - |
      import os, socket, sys, time
      def dial(address):
          socket.create_connection(tuple(address.split(":")))
      def serve(port, dials=99):
          server = socket.create_server(("", port))
          for _ in range(dials):
              print("asked", server.accept()[1], flush=True)
          sys.exit("worn out")
      exec(sys.argv[1])
services:
  node1: &node
    <<: *python
    command: ["os.system('getent hosts node1 store'); dial('store:5000'); dial('10.9.0.1:5001'); serve(7000)"]
    expose: [7000]
    depends_on: { migrate: { condition: service_completed_successfully } }
  node2: *node
  store:
    <<: *python
    command: ["print('x' * 200000); time.sleep(5); serve(5000, ${DIALS:-99})"]
    healthcheck: # the first try hangs, and ignores alarms as a program in Go does
      test: trap '' ALRM; [ -e /tmp/store-tried ] || { touch /tmp/store-tried; exec sleep 999; }
  migrate: { <<: *python, command: ["dial('store:5000')"], depends_on: { store: { condition: service_healthy } } }
  index: { <<: *python, command: ["time.sleep(1); serve(5001)"], networks: { default: { ipv4_address: 10.9.0.1 } } }
  client1: { <<: *python, command: ["dial('node1:7000')"] }
  client2: { <<: *python, command: ["dial('node2:7000'); sys.exit(7)"] }
  viewer: { image: not-built }

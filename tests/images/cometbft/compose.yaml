# Every validator mounts the program and all homes. The numbers of services and homes differ on purpose.
x-validator: &validator
  image: validator
  volumes: ["./net:/net:Z"]
  ports: ["26656-26657"]
services:
  validator4: { <<: *validator, environment: [NUMBER=0], networks: { peers: { ipv4_address: 10.9.0.11 } } }
  validator3: { <<: *validator, environment: [NUMBER=1], networks: { peers: { ipv4_address: 10.9.0.12 } } }
  validator2: { <<: *validator, environment: [NUMBER=2], networks: { peers: { ipv4_address: 10.9.0.13 } } }
  validator1: { <<: *validator, environment: [NUMBER=3], networks: { peers: { ipv4_address: 10.9.0.14 } } }
networks:
  peers: { ipam: { config: [{ subnet: 10.9.0.0/24 }] } }

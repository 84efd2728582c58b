# Three nodes of kepler.jar. docs/operating/server.md has the steps.
# The containers share a network and the name kepler, which has the addresses of all of them.
x-node: &node
  image: kepler:1
  restart: unless-stopped
  stop_grace_period: 35s # STOP_DELAY_S, and 30 s to close.
  cap_drop: [ ALL ]
  security_opt: [ "no-new-privileges:true" ]
  networks: { default: { aliases: [ kepler ] } }
x-settings: &settings
  SEEDS: kepler:4000
  EXPECTED_NODES: 3
  DISKS: lasting
  ON_SHUTDOWN: leave
  CLUSTER_SECRET: ${CLUSTER_SECRET:?}
  STOP_DELAY_S: 5
services:
  node-a:
    <<: *node
    environment: { <<: *settings, NODE_ID: node-a, ADVERTISE_HOST: node-a }
    ports: [ "127.0.0.1:3000:3000" ] # the web console and the HTTP API, for this machine only
    volumes: [ "a:/data" ]
  node-b:
    <<: *node
    environment: { <<: *settings, NODE_ID: node-b, ADVERTISE_HOST: node-b }
    volumes: [ "b:/data" ]
  node-c:
    <<: *node
    environment: { <<: *settings, NODE_ID: node-c, ADVERTISE_HOST: node-c }
    volumes: [ "c:/data" ]
volumes: { a: , b: , c: }

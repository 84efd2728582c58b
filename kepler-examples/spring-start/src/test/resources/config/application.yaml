# Spring keeps the applications of several test classes running. So each needs its own ports and directory.
kepler:
  gossip-port: 0
  transfer-port: 0
  data-directory: target/kepler/${random.uuid}

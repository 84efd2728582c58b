# The profile "database" lets the instances find each other through the database at spring.datasource.url.
kepler:
  discovery: jdbc
  discovery-create-table: true
  disks: lasting
  gossip-port: 0
  transfer-port: 0
  # For several machines, replace these two lines with bind-host and cluster-secret.
  discovery-loopback: true
  network: local

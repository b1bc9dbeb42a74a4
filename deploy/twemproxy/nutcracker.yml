# A key lies in the cluster crc32(key) % count, in the order of the servers' names. So when their
# count doubles, each cluster hands half of its keys to one other. Never eject a server: its keys
# would be written to a cluster that does not own them.
redis:
  listen: 127.0.0.1:6379
  redis: true
  hash: crc32a
  hash_tag: "{}"
  distribution: modula
  auto_eject_hosts: false
  timeout: 10000
  servers:
    - 127.0.0.1:7000:1 shard0
    - 127.0.0.1:7001:1 shard1

memcached:
  listen: 127.0.0.1:11211
  redis: false
  hash: crc32a
  hash_tag: "{}"
  distribution: modula
  auto_eject_hosts: false
  timeout: 10000
  servers:
    - 127.0.0.1:7000:1 shard0
    - 127.0.0.1:7001:1 shard1

# Member 3 of the local cluster: `npm run cluster` runs it as it is, docker-compose.yml with other
# addresses. The keys are etcd's.
name: node3
data-dir: cluster/data/node3

listen-client-urls: http://127.0.0.1:32379
advertise-client-urls: http://127.0.0.1:32379
listen-peer-urls: http://127.0.0.1:32380
initial-advertise-peer-urls: http://127.0.0.1:32380

initial-cluster: node1=http://127.0.0.1:2380,node2=http://127.0.0.1:22380,node3=http://127.0.0.1:32380
initial-cluster-state: new
initial-cluster-token: quorate-local

# The member node1 of three, for /etc/quorate/quorate.yml. On the other machines the name and the
# addresses of the machine differ; initial-cluster is the same everywhere.
name: node1
data-dir: /var/lib/quorate

listen-client-urls: https://10.0.0.1:2379,https://127.0.0.1:2379
advertise-client-urls: https://10.0.0.1:2379
listen-peer-urls: https://10.0.0.1:2380
initial-advertise-peer-urls: https://10.0.0.1:2380
# Metrics and health, without keys and without a certificate.
listen-metrics-urls: http://10.0.0.1:2381

initial-cluster: node1=https://10.0.0.1:2380,node2=https://10.0.0.2:2380,node3=https://10.0.0.3:2380
initial-cluster-token: quorate

# Both ports ask for a certificate. certificates.sh makes these files.
client-transport-security:
  cert-file: /etc/quorate/certs/member.crt
  key-file: /etc/quorate/certs/member.key
  client-cert-auth: true
  trusted-ca-file: /etc/quorate/certs/clients-ca.crt
peer-transport-security:
  cert-file: /etc/quorate/certs/member.crt
  key-file: /etc/quorate/certs/member.key
  client-cert-auth: true
  trusted-ca-file: /etc/quorate/certs/members-ca.crt

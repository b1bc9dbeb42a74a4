#!/bin/sh
# Makes certificates in ./certs, and for each member a folder certs/NAME for its /etc/quorate/certs.
#   certificates.sh node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3
# Run it again to renew them or to add a member: authorities and keys stay.
set -eu
[ $# -gt 0 ] || { echo "usage: $0 NAME=ADDRESS..." >&2; exit 2; }

[ -e certs/members-ca.crt ] || quoratectl certs ca
quoratectl certs client root
for member; do
  name=${member%%=*}
  quoratectl certs member "$name" "${member#*=}" 127.0.0.1 localhost
  mkdir -p "certs/$name"
  cp -p certs/members-ca.crt certs/clients-ca.crt "certs/$name"
  cp -p "certs/member-$name.crt" "certs/$name/member.crt"
  cp -p "certs/member-$name.key" "certs/$name/member.key"
done

#!/bin/sh
# Makes certificates in ./certs, and stores those of the members in the Secret that they mount.
#   certificates.sh NAMESPACE
# Run it again to renew them: authorities and keys stay, and members need no restart.
set -eu
namespace=${1:?usage: $0 NAMESPACE}

[ -e certs/members-ca.crt ] || quoratectl certs ca
quoratectl certs client root
# One for all pods, also those that are added later. Loopback is for `kubectl port-forward`.
quoratectl certs member quorate "*.quorate-members.$namespace.svc" \
  quorate "quorate.$namespace" "quorate.$namespace.svc" "quorate.$namespace.svc.cluster.local" \
  localhost 127.0.0.1

kubectl create secret generic quorate-certificates --dry-run=client --output=yaml \
  --from-file=member.crt=certs/member-quorate.crt --from-file=member.key=certs/member-quorate.key \
  --from-file=members-ca.crt=certs/members-ca.crt --from-file=clients-ca.crt=certs/clients-ca.crt |
  kubectl apply --namespace="$namespace" --filename=-

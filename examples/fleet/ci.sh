#!/bin/sh
# Runs "gcheck plan" or "gcheck deploy" in a CI job.
#
# Usage: ci.sh plan|deploy [FLAG...]
#
# A job that releases adds a flag such as "-var tag=1.2". The cluster keeps that value, so the other
# jobs need not know it.
#
# -prune removes only what this fleet file has deployed. If the cluster has a second fleet file,
# give each one a "name".
#
# Environment variables:
#   TOKEN        the access token
#   CA           the certificate of the daemon (optional)
#   SIGNING_KEY  the private key of CI, if the members require signatures (not needed for "plan")
#   SHOP_PEM     the certificate and the private key of the shop (not needed with a "view" token)
set -eu
command=$1
shift
umask 077
private=$(mktemp -d)
trap 'rm -r "$private"' EXIT
printf '%s\n' "$TOKEN" >"$private/token"
if [ -n "${CA:-}" ]; then
  printf '%s\n' "$CA" >"$private/ca.crt"
  set -- -ca-file "$private/ca.crt" "$@"
fi
if [ -n "${SIGNING_KEY:-}" ]; then
  printf '%s\n' "$SIGNING_KEY" >"$private/ci.key"
  set -- -sign "$private/ci.key" -trusted-keys "$(dirname "$0")/operators" "$@"
fi
if [ -n "${SHOP_PEM:-}" ]; then
  pem=$(dirname "$0")/shop.pem
  trap 'rm -r "$private" "$pem"' EXIT
  printf '%s\n' "$SHOP_PEM" >"$pem"
fi
gcheck "$command" "$(dirname "$0")/fleet.yaml" -prune -token-file "$private/token" "$@"

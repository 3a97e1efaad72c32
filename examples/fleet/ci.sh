#!/bin/sh
# Runs "gcheck plan" or "gcheck deploy" in a CI job.
#
# Usage: ci.sh plan|deploy [FLAG...]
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

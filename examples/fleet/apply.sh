#!/bin/sh
# Runs "gcheck apply" in a CI job, with the token in $TOKEN and the daemon's certificate in $CA.
# $SHOP_PEM has the certificate and the key of the shop; a dry run needs none.
set -eu
umask 077
private=$(mktemp -d)
trap 'rm -r "$private"' EXIT
printf '%s\n' "$TOKEN" >"$private/token"
if [ -n "${CA:-}" ]; then
  printf '%s\n' "$CA" >"$private/ca.crt"
  set -- -ca-file "$private/ca.crt" "$@"
fi
if [ -n "${SHOP_PEM:-}" ]; then
  pem=$(dirname "$0")/shop.pem
  trap 'rm -r "$private" "$pem"' EXIT
  printf '%s\n' "$SHOP_PEM" >"$pem"
fi
gcheck apply "$(dirname "$0")/fleet.yaml" -prune -token-file "$private/token" "$@"

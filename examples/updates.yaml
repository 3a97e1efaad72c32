# yaml-language-server: $schema=../docs/checks.schema.json
# Each run refreshes the package index, and installs the pending security updates.
no_security_update_is_pending:
  type: updates
  security: 0
  repair: true

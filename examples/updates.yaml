# yaml-language-server: $schema=../docs/checks.schema.json
# Each run renews the lists of packages, and installs the security updates that are pending.
no_security_update_is_pending:
  type: updates
  security: 0
  repair: true

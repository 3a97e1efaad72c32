# Kept by gossipcheck. The pager gets what needs a person now, and the chat gets everything.
notify:
  - { name: pager, webhook: "{{vars.pager}}", severity: critical, per_member: 20 }
  - { name: chat, webhook: "{{vars.chat}}", repeat: 24h }

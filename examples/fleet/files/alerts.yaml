# Kept by gossipcheck. The pager gets what needs a person now, and the chat gets everything.
# Keep the repository private: anyone who can read these URLs can post messages to them.
# A wrong URL passes every check. After you change one, run "gcheck notify test".
notify:
  - { name: pager, webhook: "https://pager.example.com/hook", severity: critical, per_member: 20 }
  - { name: chat, webhook: "https://chat.example.com/hook", repeat: 24h, deploys: summary }

# The variables that the check files use. Keep the repository private: anyone who can read the two
# URLs below can post messages to them.
port: 8080
tls_port: 8443
pager: https://pager.example.com/hook
chat: https://chat.example.com/hook

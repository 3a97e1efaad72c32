# The variables of the check files. Whoever reads the two URLs can post to them: keep the repository
# private.
port: 8080
tls_port: 8443
pager: https://pager.example.com/hook
chat: https://chat.example.com/hook

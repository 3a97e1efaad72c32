"""Runs SMTP servers of aiosmtpd on loopback: mail_server.py CERTIFICATE KEY KIND:PORT...

Prints a line for each login and each mail, and "ready" when all servers listen. The kinds:
starttls requires STARTTLS and a login, smtps requires a login, plain offers a login without TLS,
and optional offers STARTTLS and requires nothing.
"""
import os
import ssl
import sys
import threading

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

LOGIN = (b"ops@example.com", b"p@ss:w/rd")


def tell(*words):
    """Each server has a thread of its own, and print() would mix the words of their lines."""
    os.write(1, (" ".join(words) + "\n").encode())


class Server:
    def __init__(self, kind):
        self.kind = kind

    def authenticate(self, server, session, envelope, mechanism, data):
        success = (data.login, data.password) == LOGIN
        tell(self.kind, "login", "accepted" if success else "refused")
        return AuthResult(success=success, handled=False)

    async def handle_DATA(self, server, session, envelope):
        way = "encrypted" if server.transport.get_extra_info("ssl_object") else "plain"
        tell(self.kind, "mail", way, *envelope.rcpt_tos)
        return "250 ok"


certificate, key, *servers = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(certificate, key)
OPTIONS = {
    "starttls": dict(tls_context=context, require_starttls=True, auth_required=True),
    "smtps": dict(ssl_context=context, auth_required=True, auth_require_tls=False),
    "plain": dict(auth_require_tls=False),
    "optional": dict(tls_context=context),
}
for kind, port in (each.split(":") for each in servers):
    server = Server(kind)
    Controller(server, "127.0.0.1", int(port), ready_timeout=60, server_hostname="mail.test",
               authenticator=server.authenticate, **OPTIONS[kind]).start()
tell("ready")
threading.Event().wait()

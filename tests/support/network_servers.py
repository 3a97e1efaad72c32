"""Servers with awkward behaviour, for tests/oracles/network_*_test.ts.

Usage: network_servers.py KIND:PORT..., in a folder with web.crt and web.key for the kinds with TLS.
"""
import http.server, socket, ssl, struct, sys, threading, time


def encrypted(peer):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("web.crt", "web.key")
    return context.wrap_socket(peer, server_side=True)


def read_head(peer):
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += peer.recv(1) or sys.exit()
    return head


def raw(peer):
    """Answers GET /NAME with the file NAME.http, in which REQUEST stands for the request's head.

    Then it closes the connection, without close_notify; a query says what else to do.
    """
    head = read_head(peer)
    name, _, ending = head.split()[1].decode().rpartition("/")[2].partition("?")
    with open(name + ".http", "rb") as file:
        peer.sendall(file.read().replace(b"REQUEST", head.lower()))
    if ending == "reset":
        time.sleep(1)
        peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    while ending == "endless":
        peer.sendall(b"5\r\ntick\n\r\n")
        time.sleep(0.2)


def rawtls(peer):
    with encrypted(peer) as inner:
        raw(inner)


def files(peer):
    """Python's own server, with TLS."""
    with encrypted(peer) as inner:
        http.server.SimpleHTTPRequestHandler(inner, ("", 0), None)


def silent(peer):
    time.sleep(200)


def replay(peer):
    """Answers a ClientHello with the file PORT.bytes."""
    peer.recv(4096)
    with open("%d.bytes" % peer.getsockname()[1], "rb") as file:
        peer.sendall(file.read())
    time.sleep(1)


def imap(peer, answer=b"OK Begin TLS"):
    peer.sendall(b"* OK ready\r\n")
    for line in peer.makefile("rb", 0):
        tag, command = line.split()
        if command == b"STARTTLS":
            peer.sendall(tag + b" " + answer + b"\r\n")
            return answer.startswith(b"OK") and encrypted(peer).recv(1)
        peer.sendall(b"* CAPABILITY IMAP4rev1 STARTTLS\r\n" + tag + b" OK done\r\n")


def ldap(peer, code=0, length=lambda size: bytes([size])):
    peer.recv(4096)
    response = bytes([0x0A, 1, code, 4, 0, 4, 0])
    message = bytes([2, 1, 1, 0x78]) + length(len(response)) + response
    peer.sendall(b"\x30" + length(len(message)) + message)
    return code == 0 and encrypted(peer).recv(1)


def postgres(peer, answer=b"S"):
    if peer.recv(8) == struct.pack(">II", 8, 80877103):
        peer.sendall(answer)
        return answer == b"S" and encrypted(peer).recv(1)


def smtp(port, has_tls):
    from aiosmtpd.controller import Controller
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("web.crt", "web.key")
    Controller(object(), "127.0.0.1", port, ready_timeout=60, server_hostname="web.test",
               tls_context=context if has_tls else None).start()


def dns_answer(query, is_tcp):
    """Answers a question for an A record as the first label of its name says."""
    end = query.index(b"\0", 12) + 5
    label, question = query[13:13 + query[12]], query[12:end]
    flags, count = 0x8580, 100 if label == b"cut" else 1
    if label == b"no-edns" and len(query) > end:
        flags, count = 0x8101, 0
    if label == b"other":
        question = question.replace(b"other", b"wrong")
    if label == b"cut" and not is_tcp:
        flags |= 0x0200
    records = [b"\xc0\x0c" + struct.pack(">HHIH4B", 1, 1, 60, 4, 192, 0, 2, n) for n in range(count)]
    answer = query[:2] + struct.pack(">5H", flags, 1, count, 0, 0) + question + b"".join(records)
    return answer if is_tcp else answer[:512]


def dns(peer):
    answer = dns_answer(peer.recv(4096)[2:], True)
    peer.sendall(struct.pack(">H", len(answer)) + answer)


def serve_datagrams(port, answer):
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", port))
    while True:
        request, sender = server.recvfrom(4096)
        server.sendto(answer(request), sender)


def ntp_answer(request, first=0x24, stratum=2, dispersion=0, reference=b"\x7f\0\0\1"):
    now = struct.pack(">Q", int((time.time() + 2208988800) * 2**32) % 2**64)
    head = struct.pack(">BBbbII", first, stratum, 6, -20, 0, dispersion << 16)
    return head + reference + now + request[40:48] + now + now


def serve(port, handle):
    def one(peer):
        try:
            handle(peer)
        except OSError:
            pass
        finally:
            peer.close()

    server = socket.create_server(("127.0.0.1", port))
    while True:
        threading.Thread(target=one, args=(server.accept()[0],)).start()


STREAMS = {
    "raw": raw, "rawtls": rawtls, "files": files, "silent": silent, "replay": replay, "dns": dns,
    "closing": lambda peer: None,
    "imap": imap, "imap-plain": lambda peer: imap(peer, b"NO not available"),
    "ldap": ldap, "ldap-plain": lambda peer: ldap(peer, 2),
    # Active Directory writes each length in four bytes.
    "ldap-long": lambda peer: ldap(peer, 0, lambda size: b"\x84" + struct.pack(">I", size)),
    "postgres": postgres, "postgres-plain": lambda peer: postgres(peer, b"N"),
}
DATAGRAMS = {
    "dns": lambda query: dns_answer(query, False),
    "ntp-kiss": lambda request: ntp_answer(request, 0xE4, 0, reference=b"RATE"),
    "ntp-stratum": lambda request: ntp_answer(request, stratum=16),
    "ntp-vague": lambda request: ntp_answer(request, dispersion=20),
}

for kind, port in (argument.split(":") for argument in sys.argv[1:]):
    if kind.startswith("smtp"):
        smtp(int(port), kind == "smtp")
    for handlers, run in ((STREAMS, serve), (DATAGRAMS, serve_datagrams)):
        if kind in handlers:
            threading.Thread(target=run, args=(int(port), handlers[kind])).start()
threading.Event().wait()

"""Sends large requests while large replies are unread. Arguments: the servers, and for TLS the CA, a certificate and its key."""
import socket
import ssl
import struct
import sys
from common import client, same, SERVERS

TLS = dict(zip(('ca', 'certfile', 'keyfile'), sys.argv[2:]))
DATA = b'x' * 500000
c = client(chroot=False, use_ssl=bool(TLS), **TLS)
path = c.create('/pipelining', DATA, sequence=True)


def sized(body):
    return struct.pack('>i', len(body)) + body


def read(stream):
    return stream.read(struct.unpack('>i', stream.read(4))[0])


host, port = SERVERS[0].split(':')
raw = socket.create_connection((host, int(port)), timeout=30)
if TLS:
    context = ssl.create_default_context(cafile=TLS['ca'])
    context.check_hostname = False
    context.load_cert_chain(TLS['certfile'], TLS['keyfile'])
    raw = context.wrap_socket(raw)
replies = raw.makefile('rb')
raw.sendall(sized(struct.pack('>iqiq', 0, 0, 20000, 0) + sized(bytes(16))))
read(replies)
for xid in range(1, 81):
    op, rest = (4, b'\0') if xid <= 40 else (5, sized(DATA) + struct.pack('>i', -1))
    raw.sendall(sized(struct.pack('>ii', xid, op) + sized(path.encode()) + rest))
for xid in range(1, 81):
    same(struct.unpack_from('>iqi', read(replies))[::2], (xid, 0))

calls = [c.set_async(path, DATA)] + [c.get_async(path) for _ in range(100)] + [c.set_async(path, DATA) for _ in range(100)]
same([call.get(timeout=60) for call in calls][-1].version, 141)
c.delete(path)
print('OK')

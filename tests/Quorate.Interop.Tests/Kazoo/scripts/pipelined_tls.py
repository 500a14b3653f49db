"""Keeps many requests in flight over TLS. Arguments: the server, the CA, a certificate and its key."""
import sys
from common import client

c = client(chroot=False, use_ssl=True, ca=sys.argv[2], certfile=sys.argv[3], keyfile=sys.argv[4])
connection, read_reply, overlooked = c._connection, c._connection._read_socket, []


def observe(timeout):
    """Counts decrypted bytes that remain after a reply. kazoo would not read them until the next ping is answered."""
    outcome = read_reply(timeout)
    overlooked.append(connection._socket.pending())
    return outcome


connection._read_socket = observe
for size in (0, 100, 40000):
    path = c.create('/pipelined', b'x' * size, sequence=True)
    for _ in range(10):
        for result in [c.get_async(path) if i % 2 else c.sync_async(path) for i in range(50)]:
            result.get(timeout=20)
            assert not any(overlooked), overlooked
assert len(overlooked) >= 1499
print('OK')

"""Reads from a server in read-only mode, and writes when it has a quorum again. Argument: the server."""
import sys
import threading
from unittest import TestCase

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NotReadOnlyCallError

c = KazooClient(sys.argv[1], read_only=True, connection_retry={'max_tries': -1, 'max_delay': 1})
writable = threading.Event()
c.add_listener(lambda _: c.client_state == 'CONNECTED' and writable.set())
c.start(60)
assert c.client_state == 'CONNECTED_RO'
TestCase().assertRaises(NoAuthError, c.get, '/private')
c.add_auth('digest', 'super:test')
c.get('/private')
TestCase().assertRaises(NotReadOnlyCallError, c.create, '/kazoo')
print('has read', flush=True)
assert writable.wait(90)
c.retry(c.ensure_path, '/kazoo')
print('has written', flush=True)

"""Logins with kazoo. Arguments: the name of a function below, the servers, the directory of the test."""
import base64
import hashlib
import os
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import InvalidACLError, NoAuthError
from kazoo.protocol.connection import _CONNECTION_DROP
from kazoo.security import CREATOR_ALL_ACL, READ_ACL_UNSAFE, make_acl

SERVERS, DIRECTORY = sys.argv[2:]


def create(user=None, password=None, **more):
    return KazooClient(SERVERS, sasl_options=user and {'mechanism': 'DIGEST-MD5', 'username': user, 'password': password}, **more)


def connect(user=None, password=None, **more):
    client = create(user, password, **more)
    client.start(20)
    return client


def assert_refused(user, password):
    """Observes the session's states, because kazoo raises another exception if the refusal arrives before start() returns."""
    client, refused = create(user, password), threading.Event()
    change_state = client._session_callback

    def observe(state):
        if state == 'AUTH_FAILED':
            refused.set()
        change_state(state)

    client._session_callback = observe
    client.start_async()
    assert refused.wait(20), 'the login was not refused'


def raises(kind, call):
    try:
        call()
    except kind:
        return
    raise AssertionError('expected %r' % kind)


def passwords():
    bob, anonymous = connect('bob', 'a;"b'), connect()
    bob.create('/shared', acl=[make_acl('sasl', user, all=True) for user in ('bob', 'jürgen', '李')])
    connect('jürgen', 'paß').set('/shared', b'1')
    connect('李', 'paß').set('/shared', b'2')
    raises(NoAuthError, lambda: anonymous.get('/shared'))
    raises(NoAuthError, lambda: anonymous.set('/shared', b''))
    raises(NoAuthError, lambda: anonymous.set_acls('/shared', READ_ACL_UNSAFE))
    assert_refused('bob', 'wrong')
    bob._call(_CONNECTION_DROP, None)
    bob.retry(bob.set, '/shared', b'3')


def close_root():
    connect().set_acls('/', READ_ACL_UNSAFE)


def without_x509_and_acls():
    client = connect(use_ssl=True, ca=DIRECTORY + '/ca.pem', certfile=DIRECTORY + '/client.pem', keyfile=DIRECTORY + '/client.key')
    raises(InvalidACLError, lambda: client.create('/a', acl=CREATOR_ALL_ACL))
    client.add_auth('digest', 'u:p')
    client.create('/a', acl=CREATOR_ALL_ACL)
    assert [acl.id.id for acl in client.get_acls('/a')[0]] == ['u:' + base64.b64encode(hashlib.sha256(b'u:p').digest()).decode()]
    client.set_acls('/a', READ_ACL_UNSAFE)
    client.set('/a', b'unchecked')


globals()[sys.argv[1]]()
print('OK', flush=True)
os._exit(0)

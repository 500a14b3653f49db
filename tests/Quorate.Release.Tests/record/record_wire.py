#!/usr/bin/env python3
"""Records the bytes that clients exchange with one member of a release.

    record_wire.py QUORATE OUT [STORED [GROUP-FLAG...]]

Writes OUT/zookeeper.wire with kazoo as the client. If the release's Stored program is given, also writes OUT/typed.wire, in which that
program fills and reads the default group and a group that is created with the given flags.
"""
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NoAuthError, NodeExistsError, NoNodeError, NotEmptyError
from kazoo.security import make_digest_acl

import members
from proxy import RecordingProxy, endpoint
from transcript import TypedTranscript, ZooKeeperTranscript

SESSION_SECONDS = 40
PARTITIONS = 2
BATCH = 256
# The recording finds zxids by their value. Each partition first gets this many writes, so that no other field has such a value.
ZXID_OFFSET = 0x11100


def expect_error(error, call, *arguments):
    try:
        call(*arguments)
    except error:
        return
    raise AssertionError('the call did not fail with ' + error.__name__)


def use_znodes(client):
    client.create('/app', b'first')
    client.create('/app/é', b'', include_data=True)
    client.create('/app/q-', b'job', sequence=True)
    client.create('/app/owned', b'', ephemeral=True)
    client.set('/app', b'second', version=0)
    client.sync('/app')
    for path in '/app', '/app/owned':
        client.get(path)
    client.exists('/none')
    client.get_children('/app')
    client.get_children('/app', include_data=True)
    expect_error(NodeExistsError, client.create, '/app')
    expect_error(NoNodeError, client.get, '/none')
    expect_error(BadVersionError, client.set, '/app', b'', 0)
    expect_error(NotEmptyError, client.delete, '/app')
    client.delete('/app/é')


def use_transactions(client):
    for version in 1, 7:  # The second transaction fails.
        transaction = client.transaction()
        transaction.create('/multi', b'1')
        transaction.check('/app', version)
        transaction.set_data('/app', b'third')
        transaction.delete('/multi')
        transaction.commit()


def use_watches(client):
    for watch, change in [
        (client.exists, lambda: client.create('/watched')),
        (client.get, lambda: client.set('/watched', b'1')),
        (client.get_children, lambda: client.create('/watched/child')),
        (client.get, lambda: client.delete('/watched', recursive=True)),
    ]:
        fired = threading.Event()
        watch('/watched', lambda _: fired.set())
        change()
        assert fired.wait(30)


def use_access_lists(client):
    client.create('/private', b'hidden')
    client.set_acls('/private', [make_digest_acl('ann', 'secret', all=True)])
    expect_error(NoAuthError, client.get, '/private')
    client.add_auth('digest', 'ann:secret')
    client.get_acls('/private')
    client.get('/private')


def run_kazoo(address):
    client = KazooClient(address, timeout=SESSION_SECONDS)
    client.start(60)
    for use in use_znodes, use_transactions, use_watches, use_access_lists:
        use(client)
    client.stop()
    client.close()


def run_stored(program, address):
    # The program reads a port up to the first comma.
    servers = '%s,%s;sessionTimeout=00:00:%d' % (address, address, SESSION_SECONDS)
    for verb in 'fill', 'show':
        subprocess.check_output([program, verb, servers, 'default', 'g'])


def exchange(address, opening, requests, order):
    """Opens a session, and sends the requests in batches. The last request must end the session."""
    with socket.create_connection(endpoint(address)) as connection, connection.makefile('rb') as responses:
        for batch in [[opening]] + [requests[i:i + BATCH] for i in range(0, len(requests) - 1, BATCH)] + [requests[-1:]]:
            connection.sendall(b''.join(batch))
            for _ in batch:
                responses.read(struct.unpack(order + 'i', responses.read(4))[0])


def framed(order, layout, *fields):
    body = struct.pack(order + layout, *fields)
    return struct.pack(order + 'i', len(body)) + body


def advance_root(address):
    """Sets the data of the root znode ZXID_OFFSET times."""
    connect = framed('>', 'iqiqi16s?', 0, 0, 30000, 0, 16, b'', False)
    writes = [framed('>', 'iii1sii', xid, 5, 1, b'/', 0, -1) for xid in range(1, ZXID_OFFSET + 1)]
    exchange(address, connect, writes + [framed('>', 'ii', ZXID_OFFSET + 1, -11)], '>')


def advance_partition(address, partition):
    """Increments a counter ZXID_OFFSET times, and further so that each partition has its own range of zxids."""
    hello = b'quop' + struct.pack('<i', partition) + framed('<', 'BHq16siqi', 1, 1, 0, b'', 30000, 0, 0)
    add_one = struct.pack('<Bi1sBBiBBqiiqq?', 7, 1, b'z', 1, 0, 1, 3, 0, 0, 0, 8, 1, 0, False)
    count = ZXID_OFFSET + partition * 16 * BATCH
    commands = [framed('<', 'Bqq%ds' % len(add_one), 2, i + 1, i - i % BATCH, add_one) for i in range(count)]
    exchange(address, hello, commands + [framed('<', 'B', 7)], '<')


def capture(quorate, run_client, group=()):
    with tempfile.TemporaryDirectory() as folder, members.running(quorate, folder) as address:
        advance_root(address)
        if group:
            subprocess.check_call([quorate, 'groups', 'create', *group, '--servers', address])
            for partition in range(1, PARTITIONS + 1):
                advance_partition(address, partition)
        with RecordingProxy(members.client_address(2), address) as proxy:
            run_client(proxy.address)
    return proxy.events


def without_frameworks(events):
    """Ends each run of the program where it starts Orleans and its jobs, because the responses then depend on the time of day."""
    hosts = {connection for connection, event, data in events if event == '>' and (b'orleans:' in data or b'"owners":' in data)}
    last_omitted = 0
    for connection, event, data in events:
        if connection in hosts:
            last_omitted = connection
        if connection > last_omitted:
            yield connection, event, data


def write(path, transcript, *header):
    with open(path, 'w') as file:
        file.writelines(line + '\n' for line in ['# Written by record/record_wire.py.', *header, *transcript.lines])


def main(quorate, out, stored=None, *group_flags):
    quorate = os.path.abspath(quorate)
    os.makedirs(out, exist_ok=True)
    write(out + '/zookeeper.wire', ZooKeeperTranscript(capture(quorate, run_kazoo)))
    if stored:
        group = ['g', '--partitions', str(PARTITIONS), *group_flags]
        events = capture(quorate, lambda address: run_stored(stored, address), group)
        write(out + '/typed.wire', TypedTranscript(without_frameworks(events)), '# group: ' + ' '.join(group))


if __name__ == '__main__':
    main(*sys.argv[1:])

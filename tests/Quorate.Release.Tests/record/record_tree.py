#!/usr/bin/env python3
"""Records data directories with a ZooKeeper tree or registers as a release writes them, and lists what must be found in them.

    record_tree.py QUORATE OUT [NAME...]

QUORATE is the command of the release. Needs kazoo, tar and xz, and uses the ports from 28181 and from 29181.
"""
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

from members import punch_holes

SMALL = ['--set', 'segmentBytes=33554432']
# name, members, flags of `serve`, killed
GROUPS = [
    ('raft-alone', 1, [], False),
    ('raft-alone-killed', 1, SMALL, True),
    ('raft', 3, SMALL, False),
    ('multi-paxos', 3, ['--protocol', 'multi-paxos'] + SMALL, False),
    ('zab', 3, ['--protocol', 'zab'] + SMALL, False),
    ('totem', 3, ['--protocol', 'totem'] + SMALL, False),
    ('pbft', 4, ['--protocol', 'pbft'], False),
]


def fill(client, name):
    client.create('/app', name.encode())
    for i in range(300):
        client.create('/app/n%03d' % i, (b'%d ' % i) * (i % 40))
    for i in range(20):
        client.create('/app/q-', b'job', sequence=True)
    for i in range(0, 300, 7):
        client.set('/app/n%03d' % i, b'changed')
    for i in range(0, 300, 11):
        client.delete('/app/n%03d' % i)
    from kazoo.security import make_digest_acl
    client.add_auth('digest', 'ann:secret')
    client.create('/private', b'hidden', acl=[make_digest_acl('ann', 'secret', all=True)])
    client.create('/empty', b'')
    client.create('/big', bytes(range(256)) * 3000)
    client.create('/names')
    for child in ['报告.docx', 'a,b:9440', 'x y|z', 'é']:
        client.create('/names/' + child, child.encode())
    transaction = client.transaction()
    transaction.create('/multi', b'1')
    transaction.create('/multi/a', b'2')
    transaction.set_data('/app', b'after ' + name.encode())
    transaction.commit()
    client.create('/service', b'')
    client.create('/service/ephemeral', b'', ephemeral=True)


def tree(client, path='/'):
    found = {}
    if path.startswith('/zookeeper'):
        return found
    data, stat = client.get(path)
    access, _ = client.get_acls(path)
    found[path] = dict(
        sha=hashlib.sha256(data or b'').hexdigest()[:16], length=stat.dataLength, czxid=stat.czxid, mzxid=stat.mzxid, pzxid=stat.pzxid,
        version=stat.version, cversion=stat.cversion, aversion=stat.aversion, ctime=stat.ctime, mtime=stat.mtime, owner=stat.ephemeralOwner,
        acl=[[a.perms, a.id.scheme, a.id.id] for a in access])
    for child in client.get_children(path):
        found.update(tree(client, path.rstrip('/') + '/' + child))
    return found


def commands(quorate, work, count, flags):
    """Returns the command line of each member. For PBFT, also creates the members' keys."""
    peers = ['127.0.0.1:%d' % (29181 + i) for i in range(count)]
    started = []
    for i in range(count):
        data = '%s/d%d' % (work, i + 1)
        clients = '127.0.0.1:%d' % (28181 + i)
        started.append([quorate, 'serve', '--id', str(i + 1), '--data', data, '--zookeeper', clients, '--http', 'none'] + flags)
    if 'pbft' in flags:
        with open(work + '/group.keys', 'w') as keys:
            for i, peer in enumerate(peers):
                new = [quorate, 'keys', 'new', '--id', str(i + 1), '--data', '%s/d%d' % (work, i + 1), '--peer', peer]
                keys.write(subprocess.check_output(new, text=True))
        return [c + ['--keys', work + '/group.keys'] for c in started]
    if count > 1:
        members = ','.join('%d=%s' % (i + 1, peer) for i, peer in enumerate(peers))
        return [c + ['--members', members] for c in started]
    return started


def run(started, killed, use):
    """Starts the members, lets a client use them, and stops them."""
    from kazoo.client import KazooClient
    members = [subprocess.Popen(c, stdout=subprocess.DEVNULL) for c in started]
    try:
        client = KazooClient(','.join('127.0.0.1:%d' % (28181 + i) for i in range(len(started))), timeout=30)
        client.start(60)
        use(client)
        client.stop()
        client.close()
        time.sleep(1)
    finally:
        for member in members:
            member.kill() if killed else member.terminate()
        for member in members:
            member.wait(20)


def record(quorate, out, name, count, flags, killed):
    with tempfile.TemporaryDirectory() as work:
        started = commands(quorate, work, count, flags)
        found = {}

        def second(client):
            client.add_auth('digest', 'ann:secret')
            client.create('/second-run', b'yes')
            found.update(tree(client))

        run(started, killed, lambda client: fill(client, name))
        run(started, killed, second)
        facts = dict(members=count, arguments=flags, stopped='SIGKILL' if killed else 'SIGTERM', tree=found)
        with open('%s/%s.json' % (out, name), 'w') as file:
            json.dump(facts, file, indent=0, sort_keys=True)
        pack(work, '%s/%s.tar' % (out, name), '%d nodes' % len(found))


def pack(work, archive, found):
    punch_holes(work)
    subprocess.check_call(['tar', '-C', work, '-cSf', archive, '.'])
    subprocess.check_call(['xz', '-9e', '-f', archive])
    print(archive, found, os.path.getsize(archive + '.xz'), 'bytes', flush=True)


def request(member, method, key, value=None):
    """Repeats a request to a member of a register group until it succeeds, and returns the value and its version."""
    url = 'http://127.0.0.1:%d/registers/%s' % (28181 + member, key)
    for _ in range(600):
        try:
            with urllib.request.urlopen(urllib.request.Request(url, value, method=method), timeout=10) as answer:
                return answer.read().decode(), int((answer.headers['ETag'] or '"0"').strip('"'))
        except urllib.error.HTTPError as error:
            if error.code != 503:
                raise
        except urllib.error.URLError:
            pass
        time.sleep(0.1)
    raise TimeoutError(url)


def record_registers(quorate, out):
    """Records registers that were written, overwritten and deleted at each of three members, in two runs."""
    with tempfile.TemporaryDirectory() as work:
        flags = ['--protocol', 'caspaxos'] + SMALL
        started = commands(quorate, work, 3, flags)
        for i, command in enumerate(started):
            command[command.index('--http') + 1] = '127.0.0.1:%d' % (28181 + i)
            command[command.index('--zookeeper') + 1] = '127.0.0.1:0'
        existing, found = set(), {}
        for first in (0, 40):
            members = [subprocess.Popen(c, stdout=subprocess.DEVNULL) for c in started]
            for i in range(first, first + 60):
                request(i % 3, 'PUT', 'r%02d' % i, b'%d ' % i * (i % 9))
                existing.add('r%02d' % i)
            for i in range(first, first + 60, 13):
                request(i % 3, 'DELETE', 'r%02d' % i)
                existing.discard('r%02d' % i)
            found = {key: request(0, 'GET', key) for key in sorted(existing)}
            for member in members:
                member.terminate()
            for member in members:
                member.wait(20)
        os.makedirs(out, exist_ok=True)
        with open(out + '/caspaxos.json', 'w') as file:
            registers = {key: dict(value=value, version=version) for key, (value, version) in found.items()}
            json.dump(dict(members=3, arguments=flags, registers=registers), file, indent=0)
        pack(work, out + '/caspaxos.tar', '%d registers' % len(found))


if __name__ == '__main__':
    command = os.path.abspath(shutil.which(sys.argv[1]) or sys.argv[1])
    os.makedirs(sys.argv[2], exist_ok=True)
    for group in GROUPS:
        if len(sys.argv) < 4 or group[0] in sys.argv[3:]:
            record(command, os.path.abspath(sys.argv[2]), *group)
    if len(sys.argv) < 4 or 'caspaxos' in sys.argv[3:]:
        record_registers(command, os.path.abspath(sys.argv[2]) + '/registers')

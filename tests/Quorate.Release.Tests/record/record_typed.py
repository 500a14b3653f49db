#!/usr/bin/env python3
"""Records data directories with typed primitives and groups, a backup and an export, as a release writes them.

    record_typed.py QUORATE STORED OUT [NAME...]

QUORATE is the command of the release, and STORED is its Stored program. Needs tar and xz.
"""
import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.request

import members

SMALL_SEGMENTS = ['--set', 'segmentBytes=33554432']
EARLY_SNAPSHOTS = ['--set', 'snapshotDueBytes=1048576']
SECRET = 'the secret of the stored test cluster'
JOINED = ['--cluster-name', 'stored', '--set', 'secret=' + SECRET]
GROUPS = {'r': '--partitions 4', 'k': '--partitions 8 --partition-by key', 'z': '--partitions 2 --protocol zab --partition-by key'}
# name: members, groups, whether the partitions have snapshots, whether the members are killed
CLUSTERS = {
    'keyed-alone-killed': (1, ['k'], True, True),
    'keyed-groups': (3, list(GROUPS), True, False),
    'keyed-groups-killed': (3, list(GROUPS), False, True),
    'secret-killed': (3, list(GROUPS), False, True),
}


def force_snapshots(groups):
    """Writes and deletes enough data for a snapshot in each partition."""
    headers = {'Content-Type': 'application/octet-stream'}
    for group in groups:
        for i in range(1 if group == 'default' else 8):
            url = 'http://%s/api/maps/fill%d/k?group=%s' % (members.http_address(1), i, group)
            for method, body in [('PUT', bytes(600000))] * 2 + [('DELETE', None)]:
                urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method), timeout=60).read()


def record(quorate, stored, out, name):
    count, created, snapshots, kill = CLUSTERS[name]
    secured = name.startswith('secret')
    flags = SMALL_SEGMENTS + (EARLY_SNAPSHOTS if snapshots else []) + (JOINED if secured else [])
    env = dict(os.environ, QUORATE_SECRET=SECRET) if secured else None
    key = ';clientKey=' + subprocess.check_output([quorate, 'client-key'], env=env, text=True).strip() if secured else ''
    groups = ['default'] + created
    with tempfile.TemporaryDirectory() as folder:
        with members.running(quorate, folder, count, flags, kill) as servers:
            for group in created:
                subprocess.check_call([quorate, 'groups', 'create', group, '--servers', servers] + GROUPS[group].split(), env=env)
            subprocess.check_call([stored, 'fill', servers + key] + groups)
            if snapshots:
                force_snapshots(groups)
            if name == 'keyed-groups':
                subprocess.check_call([quorate, 'backup', '%s/%s.qbak' % (out, name), '--servers', servers])
                subprocess.check_call([quorate, 'export', out + '/group-k.jsonl', '--group', 'k', '--servers', servers])
            time.sleep(3)  # lets the followers catch up and the snapshots finish
        members.punch_holes(folder)
        subprocess.check_call(['tar', '-cSJf', '%s/%s.tar.xz' % (out, name)] + ['d%d' % (i + 1) for i in range(count)], cwd=folder)
        with members.running(quorate, folder, count, flags, kill=True) as servers:
            lines = subprocess.check_output([stored, 'show', servers + key] + groups, text=True).splitlines()
    facts = dict(members=count, arguments=flags, groups=groups, stopped='SIGKILL' if kill else 'SIGTERM', key=key, lines=lines)
    with open('%s/%s.typed' % (out, name), 'w') as file:
        json.dump(facts, file, indent=0, ensure_ascii=False)


if __name__ == '__main__':
    paths = [os.path.abspath(path) for path in sys.argv[1:4]]
    os.makedirs(paths[2], exist_ok=True)
    for cluster in sys.argv[4:] or CLUSTERS:
        record(*paths, cluster)

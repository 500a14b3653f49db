"""Starts and stops the members of a release on loopback, for the recording scripts."""
import contextlib
import os
import subprocess
import time

FIRST_PORT = int(os.environ.get('PORT', 28281))


def client_address(member):
    return '127.0.0.1:%d' % (FIRST_PORT + member)


def http_address(member):
    return '127.0.0.1:%d' % (FIRST_PORT + 10 + member)


def start(command, folder, member, count, flags):
    arguments = ['serve', '--data', 'd%d' % member, '--zookeeper', client_address(member)]
    arguments += ['--http', http_address(member)]
    peers = {i: '127.0.0.1:%d' % (FIRST_PORT + 20 + i) for i in range(1, count + 1)}
    if '--cluster-name' in flags:
        arguments += ['--join', ','.join(peers.values()), '--peer', peers[member]]
    elif count > 1:
        arguments += ['--id', str(member), '--members', ','.join('%d=%s' % peer for peer in peers.items())]
    with open('%s/log%d' % (folder, member), 'w') as log:
        return subprocess.Popen([command] + arguments + list(flags), cwd=folder, stdout=log, stderr=subprocess.STDOUT)


def wait_until_ready(folder, member, process):
    deadline = time.monotonic() + 120
    while True:
        with open('%s/log%d' % (folder, member)) as log:
            output = log.read()
        if 'ready:' in output:
            return
        if process.poll() is not None or time.monotonic() > deadline:
            raise RuntimeError('member %d did not become ready:\n%s' % (member, output))
        time.sleep(0.1)


@contextlib.contextmanager
def running(command, folder, count=1, flags=(), kill=False):
    """Runs members on the directories d1, d2, ... in the folder, and yields their client addresses."""
    ids = range(1, count + 1)
    processes = [start(command, folder, member, count, flags) for member in ids]
    try:
        for member, process in zip(ids, processes):
            wait_until_ready(folder, member, process)
        yield ','.join(map(client_address, ids))
    finally:
        for process in processes:
            process.kill() if kill else process.terminate()
        for process in processes:
            process.wait(60)


def punch_holes(folder):
    """Makes the files sparse. Segments consist mostly of zeros, which tar then omits and the tests need not unpack."""
    subprocess.check_call(['find', folder, '-type', 'f', '-size', '+1M', '-exec', 'fallocate', '--dig-holes', '{}', ';'])

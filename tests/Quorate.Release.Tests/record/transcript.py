"""Turns the events of a RecordingProxy into the lines of a .wire file. README.md gives the syntax."""
import collections
import struct
import time

ROOT = 0
EVERYWHERE = None
CHANNEL_OPEN, CHANNEL_DATA = 1, 2
ASK = 3
WELCOME, ANSWER, REPLY, CHANGE, FOLLOWING, MULTIPLEXED, BRANCH, URGENT_REPLY = 1, 2, 3, 4, 8, 10, 12, 20
CATALOG, PEERS = 20, 250


def int32(data, at=0):
    return struct.unpack_from('<i', data, at)[0]


def take_frames(buffer, order):
    """Removes the complete length-prefixed frames from a bytearray, and yields their contents."""
    while len(buffer) >= 4 and len(buffer) >= (end := 4 + struct.unpack_from(order + 'i', buffer)[0]):
        frame = bytes(buffer[4:end])
        del buffer[:end]
        yield frame


def take_channel_frames(buffer):
    """Removes the complete channel frames from a bytearray, and yields the kind, channel, header and contents of each."""
    while len(buffer) >= 9:
        kind, channel, value = struct.unpack_from('<Bii', buffer)
        end = 9 + (value if kind in (CHANNEL_OPEN, CHANNEL_DATA) else 0)
        if len(buffer) < end:
            return
        frame = bytes(buffer[:end])
        del buffer[:end]
        yield kind, channel, frame[:9], frame[9:]


class Fields:
    """Splits bytes into fields, each returned in hexadecimal."""

    def __init__(self, data):
        self.rest = data

    def fixed(self, length):
        field, self.rest = self.rest[:length], self.rest[length:]
        return field.hex()

    def sized(self):
        return self.fixed(4 + int32(self.rest))


class Transcript:
    """Collects lines, and replaces the 8-byte values that the server chose with variables.

    The scope of a session ID is its partition, but a transaction sends the root's to others. Other values are unique in the recording.
    """
    order = None

    def __init__(self):
        self.lines = []
        self.buffers = collections.defaultdict(bytearray)
        self.variables = {}

    def add(self, stream, step, tokens=()):
        self.lines.append(' '.join([str(stream), step] + [token for token in tokens if token]))

    def define(self, value, scope=EVERYWHERE):
        """Returns a new variable for a value. If the value has one already, returns a wildcard."""
        if (scope, value) in self.variables or value in (bytes(8), b'\xff' * 8):
            return '?8'
        return self.variables.setdefault((scope, value), '$%d' % (len(self.variables) + 1))

    def lookup(self, value, scope):
        for candidate, prefix in (value, '$'), (value[::-1], '~'):
            for key in (scope, candidate), (ROOT, candidate), (EVERYWHERE, candidate):
                if key in self.variables:
                    return prefix + self.variables[key][1:]
        return None

    def is_timestamp(self, value):
        return abs(struct.unpack(self.order + 'q', value)[0] / 1000 - time.time()) < 3600

    def tokens(self, scope, data, is_response):
        """Formats bytes as hexadecimal, with variables for known values and, in a response, wildcards for timestamps."""
        tokens, start, at = [], 0, 0
        while at + 8 <= len(data):
            value = data[at:at + 8]
            token = self.lookup(value, scope)
            if not token and is_response and self.is_timestamp(value):
                token = '?8'
            if token:
                tokens += [data[start:at].hex(), token]
                start = at = at + 8
            else:
                at += 1
        return tokens + [data[start:].hex()]


class ZooKeeperTranscript(Transcript):
    order = '>'

    def __init__(self, events):
        super().__init__()
        opened, welcomed = set(), set()
        for connection, event, data in events:
            if connection not in opened:
                opened.add(connection)
                self.add(connection, 'open', ['zookeeper'])
            if event != '<':
                self.add(connection, event, self.tokens(ROOT, data, False))
                continue
            self.buffers[connection] += data
            for frame in take_frames(self.buffers[connection], '>'):
                self.add(connection, '<', self.reply(frame) if connection in welcomed else self.welcome(frame))
                welcomed.add(connection)

    def welcome(self, frame):
        return [frame[:8].hex(), self.define(frame[8:16], ROOT), frame[16:20].hex(), '?16', frame[36:].hex()]

    def reply(self, frame):
        return [frame[:4].hex(), self.define(frame[4:12])] + self.tokens(ROOT, frame[12:], True)


class TypedTranscript(Transcript):
    """Follows docs/internals/client-protocol.md. A stream is a connection, or a channel of one, such as 3.1."""
    order = '<'

    def __init__(self, events):
        super().__init__()
        self.partitions = {}
        self.asked_kinds = {}
        self.multiplexed = set()
        self.branches = {}
        for number, event, data in events:
            if event == '>':
                self.request(str(number), data)
            elif event == '<':
                self.response(str(number), data)
            elif str(number) in self.partitions:
                self.add(number, 'close')

    def tokens(self, scope, data, is_response):
        for branch, variable in self.branches.items():
            before, found, after = data.partition(branch)
            if found:
                return self.tokens(scope, before, is_response) + [variable] + self.tokens(scope, after, is_response)
        return super().tokens(scope, data, is_response)

    def request(self, connection, data):
        if connection not in self.partitions:
            self.add(connection, 'open', ['multiplexed' if data == b'quom' else 'typed'])
            self.open(connection, connection, b'', data)
        elif connection not in self.multiplexed:
            self.send(connection, connection, b'', data)
        else:
            self.buffers[connection, 'channels >'] += data
            for kind, channel, header, contents in take_channel_frames(self.buffers[connection, 'channels >']):
                (self.open if kind == CHANNEL_OPEN else self.send)(connection, '%s.%d' % (connection, channel), header, contents)

    def open(self, connection, stream, header, data):
        """Records the first bytes of a stream, which name its partition."""
        length = 8 if data.startswith(b'quop') else 4
        self.partitions[stream] = int32(data, 4) if length == 8 else ROOT
        self.send(connection, stream, header + data[:length], data[length:])

    def send(self, connection, stream, header, data):
        self.add(connection, '>', [header.hex()] + self.tokens(self.partitions[stream], data, False))
        self.buffers[stream, '>'] += data
        for frame in take_frames(self.buffers[stream, '>'], '<'):
            if frame[0] == ASK:
                self.asked_kinds[stream, frame[1:9]] = frame[18]

    def response(self, connection, data):
        if connection not in self.multiplexed:
            self.receive(connection, data)
            return
        self.buffers[connection, 'channels <'] += data
        for kind, channel, _, contents in take_channel_frames(self.buffers[connection, 'channels <']):
            if kind == CHANNEL_DATA:
                self.receive('%s.%d' % (connection, channel), contents)

    def receive(self, stream, data):
        self.buffers[stream, '<'] += data
        for frame in take_frames(self.buffers[stream, '<'], '<'):
            self.add(stream, '<', self.template(stream, frame))

    def template(self, stream, frame):
        partition = self.partitions[stream]
        if frame[0] == MULTIPLEXED:
            self.multiplexed.add(stream)
            return [frame[:5].hex(), '( ?16 )', frame[25:].hex()]
        if frame[0] == WELCOME:
            return self.welcome(partition, frame)
        if frame[0] == BRANCH:
            self.branches.setdefault(frame[1:], '%%%d' % (len(self.branches) + 1))
        if frame[0] not in (ANSWER, REPLY, URGENT_REPLY, CHANGE, FOLLOWING):
            return self.tokens(partition, frame, True)
        header = [frame[:9].hex(), self.define(frame[9:17])]
        kind = self.asked_kinds.get((stream, frame[1:9])) if frame[0] in (REPLY, URGENT_REPLY) else None
        if kind == CATALOG:
            return header + self.groups(frame[17:])
        if kind == PEERS and len(frame) > 18:
            return header + [frame[17:18].hex(), '( ... )']  # the addresses of the members
        return header + self.tokens(partition, frame[17:], True)

    def welcome(self, partition, frame):
        """Accepts any password, addresses and cluster ID, and any bytes after the member ID, where later releases announce features."""
        assert frame[:6] == bytes([WELCOME, 0, 0, 0, 0, 0]), 'the member refused a session'
        assert int32(frame, 50) == 0, 'the Welcome repeats answers'
        tokens = [frame[:6].hex(), self.define(frame[6:14], partition), self.define(frame[14:22]), self.define(frame[22:30])]
        tokens += [frame[30:34].hex(), self.define(frame[34:42]), frame[42:54].hex(), '( ... )']
        rest = frame[58 + int32(frame, 54):]
        return tokens + (['( ?16 )', rest[20:21].hex()] if rest else []) + ['...']

    def groups(self, answer):
        """Accepts any configuration of a partition, which has directory IDs, and further fields at the end of the group."""
        assert answer[:5] == bytes([0, 1, 0, 0, 0]), 'the answer does not describe one group'
        group = Fields(answer[9:])
        tokens = [answer[:5].hex(), '(', group.sized(), group.fixed(1), group.sized(), group.fixed(12), group.sized()]
        count = group.fixed(4)
        tokens.append(count)
        for _ in range(int32(bytes.fromhex(count))):
            tokens += [group.fixed(4), '( ... )']
            group.sized()
            tokens += [group.sized(), group.fixed(12), group.sized(), group.sized(), group.sized(), group.fixed(4)]
        return tokens + [group.rest.hex(), '... )']

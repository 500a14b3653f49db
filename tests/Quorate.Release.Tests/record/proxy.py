"""A TCP proxy that records what clients and one member send to each other."""
import contextlib
import selectors
import socket
import threading


def endpoint(address):
    host, port = address.split(':')
    return host, int(port)


class RecordingProxy:
    """Appends (connection number, event, bytes) to `events`. An event is '>' (to the member), '<' (to the client) or 'close'.

    The member reports its own address to clients. The proxy replaces it with its own, so that no connection bypasses the recording.
    """

    def __init__(self, address, member):
        assert len(address) == len(member), 'the addresses must have the same length'
        self.address, self.member, self.events = address, member, []
        self._listener = socket.create_server(endpoint(address))
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._listener, selectors.EVENT_READ)
        self._connections = 0
        self._stopping = False
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stopping = True
        self._thread.join()
        self._listener.close()

    def _run(self):
        while (ready := self._selector.select(0.2)) or not self._stopping:
            for key, _ in ready:
                if key.fileobj is self._listener:
                    self._accept()
                elif key.fileobj.fileno() >= 0:
                    self._forward(key.fileobj, *key.data)

    def _accept(self):
        client, member = self._listener.accept()[0], socket.create_connection(endpoint(self.member))
        self._connections += 1
        for source, target, direction in (client, member, '>'), (member, client, '<'):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._selector.register(source, selectors.EVENT_READ, (target, self._connections, direction))

    def _forward(self, source, target, number, direction):
        with contextlib.suppress(ConnectionError):  # a reset ends the connection like a close
            if data := source.recv(1 << 20):
                data = data.replace(self.member.encode(), self.address.encode())
                self.events.append((number, direction, data))
                target.sendall(data)
                return
        self.events.append((number, 'close', b''))
        for side in source, target:
            self._selector.unregister(side)
            side.close()

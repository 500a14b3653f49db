"""Logs in with the current Kerberos ticket, and prints the identities or "refused". Arguments: a function, a port, and its arguments."""
import base64, resource, socket, struct, sys
import kerberos

SASL, WHO_AM_I = 102, 107


class Refused(Exception):
    pass


def sized(data):
    return struct.pack(">i", len(data)) + data


class Client:
    def __init__(self, port, service="zookeeper", **options):
        self.context = kerberos.authGSSClientInit(service + "@localhost", **options)[1]
        self.socket = socket.create_connection(("127.0.0.1", int(port)), 60)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(sized(struct.pack(">iqiq", 0, 0, 40000, 0) + sized(bytes(16))))

    def frame(self):
        return self.input.read(struct.unpack(">i", self.input.read(4))[0])

    def reply(self):
        frame = self.frame()
        if any(frame[12:16]):
            raise Refused()
        return frame[20:]

    def call(self, function, data):
        function(self.context, base64.b64encode(data).decode())
        return base64.b64decode(kerberos.authGSSClientResponse(self.context) or "")

    def send(self, token, behind=b""):
        self.socket.sendall(sized(struct.pack(">ii", 1, SASL) + sized(token)) + behind)

    def steps(self, claim="", layer=1):
        """Yields before each wait for the server. whoAmI is sent together with the last token."""
        self.frame()
        self.token = self.call(kerberos.authGSSClientStep, b"")
        yield
        yield self.send(self.token)
        yield self.send(self.call(kerberos.authGSSClientStep, self.reply()))
        self.call(kerberos.authGSSClientUnwrap, self.reply())
        choice = self.call(kerberos.authGSSClientWrap, bytes([int(layer), 0, 0, 0]) + claim.encode())
        yield self.send(choice, sized(struct.pack(">ii", 2, WHO_AM_I)))
        self.reply()
        rest, words = self.reply(), []
        while rest:
            end = 4 + struct.unpack(">i", rest[:4])[0]
            words.append(rest[4:end].decode())
            rest = rest[end:]
        yield ",".join(sorted(f"{scheme}:{name}" for scheme, name in zip(words[::2], words[1::2]) if scheme != "ip"))


def login(port, service="zookeeper", *choice):
    return list(Client(port, service).steps(*choice))[-1]


def spnego(port):
    return list(Client(port, mech_oid=kerberos.GSS_MECH_OID_SPNEGO).steps())[-1]


def first_token(port, token=b""):
    client = Client(port)
    client.frame()
    client.send(token)
    return client.reply()


def repeat(port):
    client = Client(port)
    list(client.steps())
    return first_token(port, client.token)


def repeat_with_other_options(port):
    client = Client(port)
    list(client.steps())
    options = bytes.fromhex("a207030500")
    assert options + b"\x20" in client.token
    return first_token(port, client.token.replace(options + b"\x20", options + b"\x00", 1))


def crowd(port, count):
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    identities = list(zip(*[Client(port).steps() for _ in range(int(count))]))[-1]
    return identities.count(identities[0])


def kazoo(port):
    from kazoo.client import KazooClient
    from kazoo.security import CREATOR_ALL_ACL

    client = KazooClient("localhost:" + port, timeout=40, sasl_options={"mechanism": "GSSAPI", "service": "zookeeper"})
    client.start(60)
    return ":".join(client.get_acls(client.create("/own", acl=CREATOR_ALL_ACL, sequence=True))[0][0].id)


try:
    print(globals()[sys.argv[1]](*sys.argv[2:]))
except Refused:
    print("refused")

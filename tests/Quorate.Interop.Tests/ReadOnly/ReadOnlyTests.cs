using System.Text.Json;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.ReadOnly;

/// <summary>Takes Quorate and ZooKeeper through the same loss of a quorum, with the same expectations (zookeeper.md §2.9).</summary>
public sealed class ReadOnlyTests : IDisposable
{
    private const int Timeout = 120_000;
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private static readonly string s_sources = Path.Join(Checkout.Root, "tests", "Quorate.Interop.Tests");
    private readonly string _root = Scratch.NewDirectory("read-only");
    private Server[] _servers = [];

    private Server Survivor => _servers[0];
    private string JaasFlag => $"-Djava.security.auth.login.config={_root}/jaas";

    public void Dispose() => Array.ForEach(_servers, static server => server.Dispose());

    [NeedsFact(Needs.ZooKeeper | Needs.Kazoo), Trait("Tier", "Full")]
    public async Task Quorate_serves_reads_without_a_quorum_and_the_record_replays()
    {
        var owner = LoseQuorum(null);
        using var http = new HttpClient();
        using var statistics = JsonDocument.Parse(
            await http.GetStringAsync(new Uri($"http://127.0.0.1:{Survivor.AdminPort}/commands/srvr"))
        );
        Assert.True(statistics.RootElement.GetProperty("read_only").GetBoolean());
        RegainQuorum(owner);
        Survivor.Stop();
        ChildProcess.Run([TestedCommand.Managed, "replay", Path.Join(Survivor.Directory, "record")]).AssertSuccess();
    }

    [NeedsFact(Needs.ZooKeeper | Needs.Kazoo | Needs.SparkAndFlink), Trait("Tier", "Full")]
    public void ZooKeeper_behaves_the_same_and_completes_a_pipeline()
    {
        RegainQuorum(LoseQuorum(Java.ZooKeeper39));
        ChildProcess.Run([Prerequisites.Python, "-B", $"{s_sources}/Kazoo/scripts/pipelining.py", Survivor.Address]).AssertSuccess();
    }

    /// <summary>ZooKeeper differs: it gives such clients a new session.</summary>
    [NeedsFact(Needs.ZooKeeper | Needs.Kazoo), Trait("Tier", "Full")]
    public void Readers_that_were_connected_keep_their_sessions_through_the_outage()
    {
        CreateNodes(null).Dispose();
        using var java = StartJava("ConnectedReader.java");
        using var kazoo = StartKazoo("connected_reader.py");
        void Await(string line) => Array.ForEach([java, kazoo], client => client.WaitForOutput(line));
        Await("is connected");

        _servers[1].Kill();
        Await("has read");
        string[] typed = [TestedCommand.Path, "map", "get", "a", "b", "--servers", Survivor.Address + ";operationTimeout=1s"];
        Assert.Contains("not serving", ChildProcess.Run(typed).Error, StringComparison.Ordinal);
        _servers[1].Start();

        Await("has written");
    }

    private ChildProcess StartJava(string program) =>
        ChildProcess.Start([.. Java.Command(Java.ZooKeeper38), JaasFlag, $"{s_sources}/ReadOnly/{program}", Survivor.Address]);

    private ChildProcess StartKazoo(string program) =>
        ChildProcess.Start([Prerequisites.Python, "-B", $"{s_sources}/ReadOnly/{program}", Survivor.Address]);

    /// <summary>Starts two servers, and returns the session that owns an ephemeral node.</summary>
    private RawSession CreateNodes(string? classPath)
    {
        File.WriteAllText($"{_root}/jaas", $"Server {{ {Module} user_app=pw; }}; Client {{ {Module} username=app password=pw; }};");
        string lines = $"server.1=127.0.0.1:{Ports.Free()}:{Ports.Free()}\nserver.2=127.0.0.1:{Ports.Free()}:{Ports.Free()}";
        _servers = [new(_root, 1, lines, JaasFlag, classPath), new(_root, 2, lines, JaasFlag, classPath)];
        Array.ForEach(_servers, static server => server.Start());
        AwaitRole("leader", "follower");
        var owner = new RawSession(Survivor.Port, Timeout);
        owner.CallOrThrow(Op.Create, Node("/owned", Acl.Open, flags: 1));
        owner.CallOrThrow(Op.Create, Node("/private", [new(31, "sasl", "app"), new(31, "digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=")]));
        return owner;
    }

    private HandshakeResponse LoseQuorum(string? classPath)
    {
        using var owner = CreateNodes(classPath);
        _servers[1].Kill();
        AwaitRole("read-only");
        Assert.Null(owner.Connection.ReadFrame());
        Survivor.Kill();
        Survivor.Start();
        AwaitRole("read-only");

        Assert.Equal("ro", Survivor.FourLetterWord("isro"));
        Assert.Equal("READ-ONLY mode; serving only read-only clients", Survivor.FourLetterWord("stat").Split('\n')[1]);
        Assert.Contains("zk_server_state\tread-only\n", Survivor.FourLetterWord("mntr"), StringComparison.Ordinal);
        Assert.Null(Connect(new HandshakeRequest()));
        Assert.Null(Connect(new HandshakeRequest { ReadOnly = true, LastZxid = owner.LastZxid + 100 }));
        Assert.Null(Connect(Resume(owner.Handshake)));
        AssertRequests();
        return owner.Handshake;
    }

    private void AssertRequests()
    {
        using var connection = new RawConnection(Survivor.Port);
        connection.Send(new HandshakeRequest { ReadOnly = true }.ToFrame());
        var session = HandshakeResponse.Parse(connection.ReadFrame()!);
        Assert.Equal(1, session.ReadOnly);
        int Call(int op)
        {
            connection.Send(RawConnection.Request(1, op, new JuteWriter().String("/owned").Bool(false).ToArray()));
            return Reply.Parse(connection.ReadFrame()!).Err;
        }
        Assert.All([1, 2, 5, 7, 9, 14, 15, 16, 19, 20, 21], op => Assert.Equal(-119, Call(op)));
        Assert.All([Op.Exists, Op.GetData, Op.GetChildren, Op.CloseSession], op => Assert.Equal(0, Call(op)));
    }

    private void RegainQuorum(HandshakeResponse owner)
    {
        var local = Connect(new HandshakeRequest { ReadOnly = true, TimeOut = Timeout })!;
        Assert.Equal(local.SessionId, Connect(Resume(local))!.SessionId);
        using var java = StartJava("Reader.java");
        using var kazoo = StartKazoo("reader.py");
        java.WaitForOutput("has read");
        kazoo.WaitForOutput("has read");
        _servers[1].Start();
        java.WaitForOutput("has written");
        kazoo.WaitForOutput("has written");

        Assert.Equal(0, Connect(Resume(local))!.TimeOut);
        using var resumed = new RawSession(Survivor.Port, Timeout, owner.SessionId, owner.Password);
        resumed.CallOrThrow(Op.Exists, new JuteWriter().String("/owned").Bool(false).ToArray());
    }

    private void AwaitRole(params string[] roles) => Survivor.Process.WaitUntil(() => roles.Contains(Survivor.Role()), $"it is {roles[0]}");

    private HandshakeResponse? Connect(HandshakeRequest request)
    {
        using var connection = new RawConnection(Survivor.Port);
        connection.Send(request.ToFrame());
        return connection.ReadFrame() is { } frame ? HandshakeResponse.Parse(frame) : null;
    }

    private static HandshakeRequest Resume(HandshakeResponse session) =>
        new()
        {
            ReadOnly = true,
            TimeOut = Timeout,
            SessionId = session.SessionId,
            Password = session.Password,
        };

    private static byte[] Node(string path, Acl[] acl, int flags = 0) =>
        new JuteWriter().String(path).Buffer([]).Acls(acl).Int(flags).ToArray();

    /// <summary>Runs ZooKeeper, or Quorate if there is no class path.</summary>
    private sealed class Server(string root, int id, string lines, string jaasFlag, string? classPath)
        : ServerProcess(Path.Join(root, "server" + id), id, Ports.Free())
    {
        private const string ModeFlag = "-Dreadonlymode.enabled=true";

        public int AdminPort { get; } = Ports.Free();

        protected override ChildProcess Spawn()
        {
            string file = Path.Join(Directory, "zoo.cfg");
            File.WriteAllText(Path.Join(Directory, "myid"), $"{Id}");
            File.WriteAllText(
                file,
                $"""
                tickTime=1000
                initLimit=20
                syncLimit=5
                maxSessionTimeout={Timeout}
                dataDir={Directory}
                clientPort={Port}
                clientPortAddress=127.0.0.1
                localSessionsEnabled=true
                localSessionsUpgradingEnabled=true
                4lw.commands.whitelist=stat,mntr
                authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
                admin.enableServer={(classPath is null ? "true" : "false")}
                admin.serverAddress=127.0.0.1
                admin.serverPort={AdminPort}
                {lines}
                """
            );
            string[] command = classPath is null
                ?
                [
                    TestedCommand.Managed,
                    "serve",
                    "--zoo-cfg",
                    file,
                    "--set",
                    ClusterOptions.SmallSegments,
                    "--set",
                    $"record={Directory}/record",
                ]
                : [.. Java.Command(classPath), ModeFlag, jaasFlag, "org.apache.zookeeper.server.quorum.QuorumPeerMain", file];
            return ChildProcess.Start(command, new() { Environment = [("SERVER_JVMFLAGS", $"{ModeFlag} {jaasFlag}")] });
        }
    }
}

using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Shell;
using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests.Ensembles;

/// <summary>Runs embedded members that are configured by ZooKeeper's server lines, and opens sessions at them.</summary>
internal sealed class ServerLineCluster(Action<QuorateOptions>? configure = null) : IAsyncDisposable
{
    public const string Node = "/zookeeper/config";
    public const int Reconfig = 16;

    private readonly EmbeddedCluster _cluster = new();
    private readonly Dictionary<long, int> _ports = [];
    private readonly Dictionary<long, QuorateMember> _members = [];
    private readonly List<RawSession> _sessions = [];

    public IReadOnlyList<string> LogMessages => _cluster.Log.Messages();

    public QuorateMember this[long id] => _members[id];

    public static byte[] Body(string? add = null, string? remove = null, string? all = null, long from = -1) =>
        new JuteWriter().String(add).String(remove).String(all).Long(from).ToArray();

    public static string TextOf(Reply reply) => new JuteReader(reply.Body).String()!;

    public static long VersionOf(string text) => Convert.ToInt64(text.Split("version=")[1], 16);

    public static string Read(RawSession session)
    {
        session.CallOrThrow(Op.Sync, Op.JustPath(Node));
        return TextOf(session.CallOrThrow(Op.GetData, Op.PathWatch(Node, true)));
    }

    public string Line(long id, string role = "participant", string host = "127.0.0.1") =>
        $"server.{id}={host}:{PortOf(id) + 1}:3888:{role};127.0.0.1:{PortOf(id)}";

    public string[] StartAll(params long[] ids)
    {
        string[] lines = [.. ids.Select(id => Line(id))];
        foreach (long id in ids)
            Start(id, lines);
        return lines;
    }

    public void Start(long id, params string[] lines)
    {
        var options = new QuorateOptions
        {
            Data = _cluster.PathOf($"{id}"),
            SegmentBytes = 32 * 1024 * 1024,
            ZooKeeper = $"127.0.0.1:{PortOf(id)}",
            SuperDigest = Quorate.ZooKeeper.PasswordDigest.Of("super:test"),
            Compatibility =
            {
                Servers = [.. lines.Select(line => ServerLine.Parse(line, out _)!)],
                ServerId = id,
                AllowReconfig = true,
            },
        };
        Assert.Null(EnsembleSettings.Apply(options, listenOnAllAddresses: false));
        options.Peer = $"127.0.0.1:{PortOf(id) + 1}";
        configure?.Invoke(options);
        if (options.Protocol != "totem")
            options.ElectionTimeoutMs = EmbeddedCluster.ElectionTimeoutMs; // a needless election would disconnect the raw sessions
        _members[id] = _cluster.Start(options);
    }

    /// <summary>Starts a server from a zoo.cfg that lists only its own line, and leaves standaloneEnabled at its default.</summary>
    public void StartStandalone(long id)
    {
        string directory = Directory.CreateDirectory(_cluster.PathOf("zookeeper")).FullName;
        string zooCfg = Path.Join(directory, "zoo.cfg");
        File.WriteAllText(Path.Join(directory, "myid"), $"{id}");
        File.WriteAllLines(zooCfg, [$"dataDir={directory}", "admin.enableServer=false", Line(id)]);
        string[] settings = [$"data={_cluster.PathOf($"{id}")}", $"segmentBytes={32 * 1024 * 1024}"];
        _members[id] = _cluster.Start(Serve.ServeSettings.Load(null, [], settings, [], zooCfg).Valid());
    }

    public async Task StopAsync(long id)
    {
        if (_members.Remove(id, out var member))
            await member.DisposeAsync();
    }

    public async Task<RawSession> ConnectAsync(long id, bool isSuper = true)
    {
        await _cluster.WaitUntilServingAsync(this[id]);
        var session = new RawSession(PortOf(id), timeOut: 30_000);
        _sessions.Add(session);
        if (isSuper)
            session.CallOrThrow(Op.Auth, Op.AuthBody("digest", "super:test"));
        return session;
    }

    public string FourLetterWord(long id, string word)
    {
        using var connection = new RawConnection(PortOf(id));
        connection.Send(Encoding.ASCII.GetBytes(word));
        return Encoding.UTF8.GetString(connection.ReadToEnd());
    }

    public bool HasMode(long id, string mode) => FourLetterWord(id, "srvr").Contains("Mode: " + mode, StringComparison.Ordinal);

    public Task WaitUntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        _cluster.WaitUntilAsync(condition, what);

    public Task WaitUntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        _cluster.WaitUntilAsync(condition, what);

    public async ValueTask DisposeAsync()
    {
        _sessions.ForEach(static session => session.Dispose());
        await _cluster.DisposeAsync();
    }

    private int PortOf(long id) => _ports.TryGetValue(id, out int port) ? port : _ports[id] = Ports.FreeRange(2);
}

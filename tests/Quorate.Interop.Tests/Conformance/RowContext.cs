using System.Globalization;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>
/// One run of a row against one server. It gives the row its own subtree, masks variable values, and closes all sessions at the end.
/// </summary>
internal sealed class RowContext : IDisposable
{
    private readonly RawSession _admin;
    private readonly List<RowClient> _clients = [];
    private readonly Dictionary<long, string> _sessions = [];
    private readonly Dictionary<string, int> _labels = [];
    private readonly long _base;

    public RowContext(Row row, Ensemble ensemble)
    {
        Row = row;
        Ensemble = ensemble;
        Root = "/r" + row.Id.Replace(' ', '-');
        _admin = new RawSession(Target.Port, 30000);
        // Rows such as 65 need an unchanged tree.
        _base =
            row.ServerKind == ServerKind.Fresh
                ? _admin.CallOrThrow(Op.Ping, []).Zxid
                : _admin.CallOrThrow(Op.Create, Op.CreateBody(Root, [], Acl.Open, 0)).Zxid;
    }

    public Row Row { get; }
    public Ensemble Ensemble { get; }
    public ServerProcess Target => Ensemble[0];
    public Transcript Transcript { get; } = new();
    public string Root { get; }
    public RawSession Admin => _admin;

    public string P(string name) => Root + "/" + name;

    /// <summary>Adds a step to the transcript.</summary>
    public Step Step(string label)
    {
        var n = _labels[label] = _labels.GetValueOrDefault(label) + 1;
        var s = new Step(this, label + "#" + n.ToString(CultureInfo.InvariantCulture));
        Transcript.Steps.Add(s);
        return s;
    }

    /// <summary>Records a value that the row has computed, and checks it.</summary>
    public void Is(string label, object actual, object expected) => Step(label).Add("value", actual).Has("value", expected);

    /// <summary>Stops the server with SIGTERM, and starts it with the same data.</summary>
    public void Restart()
    {
        Target.Stop();
        Target.Start();
        Target.WaitUntilServing();
    }

    /// <summary>Opens a session. The clients of a row are named a, b, c and so on.</summary>
    public RowClient Session(int timeOut = 30000, ServerProcess? at = null)
    {
        var a = Connect(new HandshakeRequest { TimeOut = timeOut }, at);
        if (a.Handshake is null)
            throw new InvalidOperationException("no session");
        return a;
    }

    /// <summary>Connects with the specified first frame, and records the response as a step.</summary>
    public RowClient Connect(HandshakeRequest hello, ServerProcess? at = null)
    {
        if (at is not null)
            AwaitReplication();
        var a = new RowClient(this, ((char)('a' + _clients.Count)).ToString(), at ?? Target);
        _clients.Add(a);
        a.SendHandshake(hello);
        return a;
    }

    /// <summary>
    /// Waits until every running member has applied what any of them has applied. A ZooKeeper member that lags disconnects clients that
    /// have seen more, and matches a late transaction of a moved session with the new connection's request of the same xid.
    /// </summary>
    public void AwaitReplication()
    {
        var running = Ensemble.Members.Where(m => m.IsRunning).ToList();
        long newest = running.Max(m => m.AppliedZxid());
        foreach (var member in running)
            member.WaitUntilApplied(newest);
    }

    /// <summary>Connects without sending anything.</summary>
    public RowClient ConnectWithoutHandshake()
    {
        var a = new RowClient(this, ((char)('a' + _clients.Count)).ToString(), Target);
        _clients.Add(a);
        return a;
    }

    public void NameSession(long sessionId, string name) => _sessions.TryAdd(sessionId, name);

    /// <summary>
    /// Formats a zxid as an offset from the start of the row. Where rows run concurrently, it only shows that there is a zxid.
    /// </summary>
    public string Zxid(long z) =>
        z <= 0 ? z.ToString(CultureInfo.InvariantCulture)
        : Row.ServerKind is ServerKind.Slow ? "z"
        : z < _base ? "earlier"
        : "z+" + (z - _base).ToString(CultureInfo.InvariantCulture);

    public string Owner(long id) =>
        id == 0 ? "0"
        : _sessions.TryGetValue(id, out var n) ? "session " + n
        : "0x" + id.ToString("x", CultureInfo.InvariantCulture);

    public static string Time(long t) => t > 0 ? "time" : t.ToString(CultureInfo.InvariantCulture);

    public void Dispose()
    {
        foreach (var a in _clients)
            a.End();
        if (!Target.IsRunning)
            return;
        try
        {
            if (Row.ServerKind != ServerKind.Fresh)
                Remove(Root);
            _admin.Close();
        }
        catch (Exception e) when (e is IOException or TimeoutException or System.Net.Sockets.SocketException or InvalidDataException)
        {
            // The row has stopped or crashed its server, which its own expectations report.
        }
        _admin.Dispose();
    }

    private void Remove(string path)
    {
        _ = _admin.Call(Op.Auth, Op.AuthBody("digest", "super:" + ClusterOptions.SuperPassword));
        RemoveBelow(path);
    }

    private void RemoveBelow(string path)
    {
        var r = _admin.Call(Op.GetChildren, Op.PathWatch(path, false));
        if (r.Err != 0)
            return;
        foreach (var c in new JuteReader(r.Body).Strings())
            RemoveBelow(path + "/" + c);
        _ = _admin.Call(Op.Delete, Op.PathVersion(path, -1));
    }
}

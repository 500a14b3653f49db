using System.Globalization;
using System.Text;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Scenarios;

/// <summary>A machine with a script-driven ZooKeeper client that reports responses and events to the transcript.</summary>
internal sealed partial class ScriptedClient : IClientListener, IScriptedClient
{
    private const long AnswerTimeout = 5_000_000;
    private readonly ScriptedWorld _world;
    private readonly ZooKeeperTurns _turns;
    private readonly SortedDictionary<long, string> _asked = [];

    // ephemeral nodes, with the sessions that created them
    private readonly SortedDictionary<string, long> _owned = new(StringComparer.Ordinal);
    private readonly SimClock _clock;
    private long _clockBegins,
        _tag,
        _session;
    private bool _expired;

    public ScriptedClient(ScriptedWorld world, string name, long clockBegins, IReadOnlyList<string> servers, int timeoutMillis)
    {
        _world = world;
        Name = name;
        _clockBegins = clockBegins;
        _clock = new SimClock(clockBegins, 0, 1_700_000_000_000);
        _turns = new ZooKeeperTurns(world.Fabric, _clock);
        Client = new ZooKeeperClient(
            _turns.Network,
            new ClientOptions
            {
                Servers = servers,
                KeepOrder = true,
                SessionTimeoutMillis = timeoutMillis,
                Seed = 1,
                LongestPauseMillis = 200,
                ConnectMillis = 700,
            },
            this
        );
        _turns.Client = Client;
    }

    public string Name { get; }
    public ZooKeeperClient Client { get; }
    public int Machine => _turns.Network.Number;
    public bool Waits => _asked.Count > 0;
    public bool IsConnected => Client.State == ClientState.Connected;

    public List<long> Sessions { get; } = [];

    /// <summary>The events since the last successful <c>events</c> condition.</summary>
    public List<string> Events { get; } = [];

    public string LastReply { get; private set; } = "nothing";

    private long Now => _world.Schedule.NowMicros;

    /// <summary>Starts the client, with the session of another client if one is given.</summary>
    public void Begin(ScriptedClient? donor)
    {
        if (donor is null)
            Client.Start(_turns.Now);
        else
            Client.Start(_turns.Now, donor.Client.Session, donor.Client.Password);
        _turns.WakeAt(Now + 1);
    }

    public void PauseFor(long micros)
    {
        SuspendLocks();
        _turns.PausedUntil = Now + micros;
    }

    public void SleepFor(long micros)
    {
        PauseFor(micros);
        _clockBegins -= micros;
        _world.Schedule.After(micros, () => _clock.Restart(_clockBegins));
    }

    public void OnState(ZooKeeperClient client, ClientState state)
    {
        switch (state)
        {
            case ClientState.Connected:
                bool same = client.Session == _session;
                _world.Print(
                    $"{Name} connected to {_world.NameAt(client.Server)}{(_session == 0 ? "" : same ? ", same session" : ", new session")}"
                );
                if (!same)
                    Sessions.Add(client.Session);
                _session = client.Session;
                _expired = false;
                RestoreLocks();
                break;
            case ClientState.Expired:
                _world.Print($"{Name}'s session is over");
                _expired = true;
                ForgetLocks();
                break;
            case ClientState.Closed:
                _world.Print($"{Name} closed");
                ForgetLocks();
                break;
            default:
                if (_session != 0 && !_expired)
                    _world.Print($"{Name} lost its connection to {_world.NameAt(client.Server)}");
                SuspendLocks();
                break;
        }
    }

    public void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid)
    {
        string what =
            type switch
            {
                WatchEvent.Created => "created",
                WatchEvent.Deleted => "deleted",
                WatchEvent.DataChanged => "changed",
                _ => "children",
            }
            + " "
            + Encoding.UTF8.GetString(path);
        Events.Add(what);
        _world.Print($"{Name} event: {what}");
    }

    public void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_asked.Remove(reply.Tag, out string? asked))
            return;
        LastReply = Print(reply);
        _world.Print($"{Name} {asked}: {LastReply}");
        string[] words = asked.Split(' ');
        if (reply.Ok && words[0] == "create" && words.Contains("ephemeral") && !words.Contains("sequential"))
        {
            _owned[words[1]] = client.Session;
            _world.Locks.AssumeHeld(words[1], Name);
        }
    }

    /// <summary>After reconnecting with the same session, the client considers itself the owner of its nodes again.</summary>
    private void RestoreLocks()
    {
        foreach (var (path, session) in _owned)
            if (session == Client.Session)
                _world.Locks.AssumeHeld(path, Name);
    }

    /// <summary>A paused or disconnected client claims no ownership.</summary>
    private void SuspendLocks()
    {
        foreach (string path in _owned.Keys)
            _world.Locks.StopAssumingHeld(path, Name);
    }

    private void ForgetLocks()
    {
        SuspendLocks();
        _owned.Clear();
    }

    private string Print(in ClientReply reply)
    {
        if (!reply.Ok && !(reply.Op == OpCode.Exists && reply.Error == ErrorCode.NoNode))
            return ErrorOf(reply.Error);
        return reply.Op switch
        {
            OpCode.Create => Encoding.UTF8.GetString(reply.Path),
            OpCode.GetData => string.Create(
                CultureInfo.InvariantCulture,
                $"{Shorten(Encoding.UTF8.GetString(reply.Data))}, version {reply.Stat.Version}"
            ),
            OpCode.SetData => string.Create(CultureInfo.InvariantCulture, $"ok, version {reply.Stat.Version}"),
            OpCode.Exists when !reply.Ok => "no such node",
            OpCode.Exists => reply.Stat.EphemeralOwner == 0 ? "yes" : $"yes, {_world.OwnerOf(reply.Stat.EphemeralOwner)}'s",
            OpCode.GetChildren => reply.Names() is { Length: > 0 } names
                ? Shorten(string.Join(' ', names.Order(StringComparer.Ordinal)), names.Length)
                : "none",
            _ => "ok",
        };
    }

    private static string Shorten(string text, int count = 0) =>
        text.Length == 0 ? "\"\""
        : text.Length <= 60 ? text
        : count > 0 ? string.Create(CultureInfo.InvariantCulture, $"{count} names")
        : string.Create(CultureInfo.InvariantCulture, $"{text[..12]}… ({text.Length} bytes)");

    private static string ErrorOf(int error) =>
        error switch
        {
            ErrorCode.ConnectionLoss => "connection lost",
            ErrorCode.SessionExpired => "session expired",
            ErrorCode.NoNode => "no such node",
            ErrorCode.NodeExists => "it exists",
            ErrorCode.BadVersion => "bad version",
            ErrorCode.NotEmpty => "not empty",
            ErrorCode.SystemError => "refused: system error",
            _ => string.Create(CultureInfo.InvariantCulture, $"error {error}"),
        };
}

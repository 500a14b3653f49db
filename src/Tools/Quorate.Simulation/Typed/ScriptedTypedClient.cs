using System.Globalization;
using Quorate.Client.Core;
using Quorate.Simulation.Scenarios;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A machine with the core of Quorate.Client that acquires and releases locks under script control and reports results to the transcript.
/// </summary>
internal sealed class ScriptedTypedClient : ClientTurns, IScriptedClient, IEventLog
{
    private const long AnswerTimeout = 5_000_000;
    private readonly ScriptedWorld _world;
    private readonly SortedDictionary<string, ScriptedLock> _locks = new(StringComparer.Ordinal);
    private int _asking;
    private bool _gone;

    public ScriptedTypedClient(ScriptedWorld world, string name, SimClock clock, IReadOnlyList<string> servers, int timeoutMillis)
        : base(world.Fabric, clock)
    {
        _world = world;
        Name = name;
        var settings = new ClientSettings
        {
            Servers = servers,
            Name = name,
            SessionTimeoutMillis = timeoutMillis,
        };
        Core = new ClientCore(Network, settings, this);
        WakeSoon();
    }

    public string Name { get; }
    public ClientCore Core { get; }
    public int Machine => Network.Number;
    public bool Waits =>
        !_gone
        && (_asking > 0 || _locks.Values.Any(static l => l.State is WaiterState.Joining or WaiterState.Waiting or WaiterState.Leaving));
    public bool IsConnected => Core.IsServed;
    public List<long> Sessions { get; } = [];

    public string LastAnswer { get; private set; } = "nothing";

    public ScriptedWorld World => _world;
    public long OwnMicros => Now.Micros;

    public void PauseFor(long micros) => PausedUntil = Micros + micros;

    /// <summary>Suspends the machine. This equals a pause, because the client's clock counts suspension (primitives.md §5).</summary>
    public void SleepFor(long micros) => PauseFor(micros);

    /// <summary>
    /// Runs a command such as <c>X lock build within 500ms</c> or <c>X try build</c>. With <c>X asks ...</c>, it does not wait for the
    /// result.
    /// </summary>
    public void Do(CommandTokens tokens)
    {
        bool waits = !tokens.Take("asks");
        string verb = tokens.Next();
        switch (verb)
        {
            case "lock" or "try":
                string name = tokens.Next("a lock");
                long until =
                    verb == "try" ? 0
                    : tokens.Take("within") ? OwnMicros + tokens.Micros()
                    : Instant.Never;
                Enter(name, until);
                if (waits)
                    Await(() => _locks[name].State is WaiterState.Joining or WaiterState.Waiting, $"waits for {name}");
                break;
            case "unlock":
                var held = LockOf(tokens.Next("a lock"));
                held.Release();
                WakeSoon();
                if (waits)
                    Await(() => held.State == WaiterState.Leaving, $"waits for an answer: unlock {held.WaitQueue}");
                break;
            case "who":
                _asking++;
                Core.Queries.Submit(new ScriptedQuery(this, tokens.Next("a lock")));
                WakeSoon();
                if (waits)
                    Await(() => _asking > 0, "waits for an answer");
                break;
            case "revoke":
                string other = tokens.Next("a client");
                _asking++;
                Core.Commands.Submit(new RevokeCommand(_world.ClientOf(other).Sessions[0], code => Answered($"revoke {other}: {code}")));
                WakeSoon();
                if (waits)
                    Await(() => _asking > 0, "waits for an answer");
                break;
            case "close":
                foreach (var mine in _locks.Values)
                    mine.Forget();
                Core.Close();
                WakeSoon();
                _world.Run(100_000);
                break;
            case "vanish":
                foreach (var mine in _locks.Values)
                    mine.Forget();
                Network.PowerCut();
                _gone = true;
                break;
            default:
                throw new ScenarioException($"a typed client has no command '{verb}': {tokens.Line}");
        }
    }

    public Func<string?> Condition(CommandTokens tokens)
    {
        string what = tokens.Next("what it is");
        switch (what)
        {
            case "connected":
                string? to = tokens.Take("to") ? tokens.Next("a member") : null;
                return () =>
                    IsConnected && (to is null || _world.NameAt(Core.Server) == to)
                        ? null
                        : $"{Name} is {(IsConnected ? "" : "not ")}served by {_world.NameAt(Core.Server)}";
            case "holds":
                string held = tokens.Next("a lock");
                return () => _locks.TryGetValue(held, out var l) && l.IsHeld ? null : $"{Name} does not hold {held}";
            case "waits":
                string wanted = tokens.Next("a lock");
                return () =>
                    _locks.TryGetValue(wanted, out var l) && l.State == WaiterState.Waiting ? null : $"{Name} does not wait for {wanted}";
            case "answered":
                return () => Waits ? $"{Name} waits for an answer" : null;
            case "told":
                string text = tokens.Next("an answer");
                return () => LastAnswer == text ? null : $"{Name} was told: {LastAnswer}";
            case "sessions":
                int count = int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture);
                return () => Sessions.Count == count ? null : $"{Name} had {Sessions.Count} sessions";
            default:
                throw new ScenarioException($"a typed client has no condition '{what}'");
        }
    }

    public void Print(string what)
    {
        LastAnswer = what;
        _world.Print($"{Name} {what}");
    }

    public void Answered(string what)
    {
        _asking--;
        Print(what);
    }

    void IEventLog.Log(LogEvent kind, Severity level, string text)
    {
        if (kind == LogEvent.ClientConnected)
        {
            bool same = Sessions.Count > 0 && Sessions[^1] == Core.SessionId;
            string session =
                Sessions.Count == 0 ? ""
                : same ? ", same session"
                : ", new session";
            _world.Print($"{Name} connected to {_world.NameAt(Core.Server)}{session}");
            if (!same)
                Sessions.Add(Core.SessionId);
        }
        else if (kind == LogEvent.ClientDisconnected)
            _world.Print($"{Name} lost its connection to {_world.NameAt(Core.Server)}");
        else if (kind == LogEvent.ClientLost)
            _world.Print($"{Name}'s session is lost");
    }

    private void Enter(string name, long until)
    {
        if (_locks.TryGetValue(name, out var old) && old.State != WaiterState.Out)
            throw new ScenarioException($"{Name} already holds or waits for lock {name}");
        _ = _world.WaitQueueNumber(name);
        var wanted = _locks[name] = new ScriptedLock(this, name) { WaitDeadline = until, WaitsIndefinitely = true };
        Core.Waiters.Enter(wanted);
        WakeSoon();
    }

    private ScriptedLock LockOf(string name) =>
        _locks.TryGetValue(name, out var found) ? found : throw new ScenarioException($"{Name} has not requested lock {name}");

    private void Await(Func<bool> waits, string what)
    {
        long deadline = Micros + AnswerTimeout;
        while (waits() && Micros < deadline)
            _world.Run(1_000);
        if (waits())
            _world.Print($"{Name} {what}");
        else
            _world.Settles();
    }

    protected override void Begin(Instant now)
    {
        if (!_gone)
            Core.BeginTurn(now);
    }

    protected override long Poll(Instant now) => _gone ? Instant.Never : Core.Poll(now);
}

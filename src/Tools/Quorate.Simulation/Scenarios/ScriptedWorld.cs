using System.Globalization;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Scenarios;

/// <summary>
/// Runs complete members and clients under the control of a script. Delays are fixed and faults occur only on command, but invariants are
/// still checked after every turn. This part handles time, the transcript and command dispatch.
/// </summary>
internal sealed partial class ScriptedWorld : IMemberWorld
{
    private const long Timeout = 30_000_000;

    /// <summary>The time allowed after a command for followers to catch up and for events to arrive.</summary>
    private const long SettleMicros = 3_000;

    private readonly Trace _trace;
    private readonly MemberChecker _checker;
    private readonly List<string> _all = [];
    private readonly WaitQueueChecker _lines;
    private readonly List<string> _waitQueueNames = [];
    private Prng _seeds = new(1);

    public ScriptedWorld(Action<string>? line)
    {
        _trace = new Trace(line);
        Fabric = new SimFabric(Schedule, 1, _trace) { Usual = new Delay(50, 1), Chop = 0 };
        _checker = new MemberChecker(_trace, Digests);
        _lines = new WaitQueueChecker(Holders);
    }

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public ScriptedLockChecker Locks { get; } = new();
    public HolderChecker Holders { get; } = new();
    public long SnapshotBytes { get; private set; } = 10_000_000;
    public long TrailingBytes { get; private set; }
    public string Protocol { get; private set; } = "raft";
    public ServedKeys? Keys { get; private set; }
    public Storage.StorageLevel Level { get; private set; } = Storage.StorageLevel.Disk;

    /// <summary>The output of the current command.</summary>
    public List<string> Said { get; } = [];

    /// <summary>Whether the script has run an <c>expect</c> command.</summary>
    public bool Judged { get; private set; }

    public void Do(string line)
    {
        var tokens = new CommandTokens(line);
        string verb = tokens.Next();
        if (_clients.TryGetValue(verb, out var client))
            client.Do(tokens);
        else if (
            !RunTimeCommand(verb, tokens)
            && !RunMachineCommand(verb, tokens)
            && !ClockCommand.TryRun(verb, tokens, MemberOf)
            && !RunDiskCommand(verb, tokens)
            && !RunNetworkCommand(verb, tokens)
            && !RunOperatorCommand(verb, tokens)
        )
            throw new ScenarioException($"no such command: {line}");
        tokens.End();
    }

    private bool RunTimeCommand(string verb, CommandTokens tokens)
    {
        switch (verb)
        {
            case "run":
                Run(tokens.Micros());
                return true;
            case "until":
                Until(tokens, Condition(tokens));
                return true;
            case "expect":
                Judged = true;
                if (Condition(tokens)() is { } reason)
                    throw new ScenarioException(reason);
                return true;
            case "settle":
                Settle(tokens);
                return true;
            case "repeat":
                Repeat(int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture), tokens);
                return true;
            default:
                return false;
        }
    }

    private void Repeat(int times, CommandTokens tokens)
    {
        string command = tokens.RestAsCommand();
        for (int i = 1; i <= times; i++)
            Do(command.Replace("$i", i.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
    }

    public void Run(long micros) => Schedule.RunFor(micros);

    /// <summary>Runs until the condition holds, and fails the scenario on a timeout.</summary>
    private void Until(CommandTokens tokens, Func<string?> condition)
    {
        long deadline = Schedule.NowMicros + (tokens.Setting("within") is { } within ? CommandTokens.MicrosOf(within) : Timeout);
        while (condition() is { } reason)
        {
            if (Schedule.NowMicros >= deadline)
                throw new ScenarioException($"timed out waiting for a condition: {reason}");
            Run(1_000);
        }
    }

    /// <summary>Runs until all running members serve at the same applied index and no client is waiting.</summary>
    private void Settle(CommandTokens tokens)
    {
        var only = tokens.Rest();
        Until(tokens, () => Unsettled(only));
        Run(100_000);
    }

    private string? Unsettled(List<string> only)
    {
        long applied = -1;
        foreach (var member in _members.Values)
        {
            if (!member.Alive || (only.Count > 0 && !only.Contains(NameOf(member))))
                continue;
            if (member.Member.Host is null || !member.Member.Sessions.Serving)
                return $"{NameOf(member)} is not serving";
            if (applied >= 0 && applied != member.Member.Sessions.AppliedIndex)
                return $"{NameOf(member)} has applied a different index than the others";
            applied = member.Member.Sessions.AppliedIndex;
        }
        foreach (var client in _clients.Values)
            if (client.Waits && (only.Count == 0 || only.Contains(client.Name)))
                return $"{client.Name} waits for an answer";
        return null;
    }

    /// <summary>Returns the number of a lock's wait queue, in order of first use in the script.</summary>
    public int WaitQueueNumber(string name)
    {
        if (!_waitQueueNames.Contains(name))
            _waitQueueNames.Add(name);
        return _waitQueueNames.IndexOf(name);
    }

    public void Print(string line)
    {
        Said.Add(line);
        _all.Add(line);
        if (_trace.Verbose)
            _trace.Line(Schedule.NowMicros, "", line);
    }

    // ---- IMemberWorld

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) => _listed[member.Number];

    public int LongestTimeoutMillis(SimMember member) => _longest.GetValueOrDefault(member.Number, SimMember.LongestTimeoutMillis);

    public void OnLogged(SimMember member, Severity level, string text)
    {
        if (_trace.Verbose)
            _trace.Line(Schedule.NowMicros, NameOf(member), text);
        _told[member.Number].Add(text);
        if (TranscriptFormatter.Of(this, member, level, text) is { } line)
            Print($"{NameOf(member)} {line}");
    }

    public void OnApplied(SimMember member, long index)
    {
        if (_waitQueueNames.Count == 0 || index <= _lines.Index)
            return;
        var busy = new List<int>();
        _lines.Applied(index, Schedule.NowMicros, SimWaitQueueRows.Of(member, _waitQueueNames, busy), busy);
    }

    public void OnTurn(SimMember member) => _checker.After(member, Schedule.NowMicros);

    public void OnStopped(SimMember member) => member.Kill();
}

using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Served;

/// <summary>A step of a script. The script continues when the step returns <see langword="true"/>.</summary>
internal delegate bool Step();

/// <summary>The result of one request of a <see cref="ScriptedCaller"/>.</summary>
internal sealed class CallResult
{
    /// <summary>Gets the answer's code, or <see langword="null"/> if there is none yet or the outcome is unknown.</summary>
    public AnswerCode? Code { get; private set; }

    public bool IsDone => Code == AnswerCode.Done;

    /// <summary>Gets the bytes that follow the code.</summary>
    public byte[] Rest { get; private set; } = [];

    /// <summary>Gets the number that the command had in its session.</summary>
    public long Number { get; private set; }

    /// <summary>Gets the partition's version at the answer to a command.</summary>
    public long Version { get; private set; }

    /// <summary>Gets a value indicating whether a command has ended without an answer, and may have taken effect.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Gets the message of a refusal, or an empty string.</summary>
    public string Reason => Code is AnswerCode.NoRoom or AnswerCode.Invalid ? new ByteReader(Rest).Text() : "";

    /// <inheritdoc cref="Command.EndsAfterWait"/>
    public bool EndsAfterWait { get; set; }

    private bool _hasEnded;

    public bool IsOver() => _hasEnded;

    public void End(AnswerCode? code, ReadOnlySpan<byte> rest = default, long number = 0, long version = 0, bool isLost = false)
    {
        if (!_hasEnded)
            (_hasEnded, Code, Rest, Number, Version, IsLost) = (true, code, rest.ToArray(), number, version, isLost);
    }

    public override string ToString() => Code is null ? "unknown" : $"{Code} {Reason}".TrimEnd();
}

/// <summary>
/// One machine with the real client core, and a session in each partition that it uses. It runs a script: an iterator that sends requests
/// and yields what it waits for. Requests have no timeout, so one ends without an answer only if its session is lost.
/// </summary>
internal sealed class ScriptedCaller(SimFabric fabric, IReadOnlyList<string> servers, SimClock clock, string name, ulong seed)
    : ClientTurns(fabric, clock),
        IEventLog
{
    private ClientSessions? _sessions;
    private IEnumerator<Step>? _script;
    private Step? _step;

    public int SessionMillis { get; init; } = 3_000;

    public bool SharesConnections { get; init; }

    public Decider Decider { get; } = new();

    /// <summary>Gets the source of the addresses for a partition, or <see langword="null"/> if all partitions use the same.</summary>
    public Func<int, IReadOnlyList<string>>? ServersOf { get; init; }

    /// <summary>Gets a value indicating whether the script has ended.</summary>
    public bool IsDone => _script is null;

    /// <summary>Starts a script, and abandons the one that runs.</summary>
    public void Run(IEnumerable<Step> script)
    {
        (_script, _step) = (script.GetEnumerator(), null);
        WakeSoon();
    }

    /// <summary>Ends all its sessions.</summary>
    public void Close()
    {
        Sessions.Close();
        Run([]);
    }

    /// <summary>Ends the session in one partition. A later request opens a new one.</summary>
    public IEnumerable<Step> Leave(int partition)
    {
        var core = CoreOf(partition);
        core.Close();
        yield return () => core.IsClosed;
        Sessions.Forget(partition);
    }

    public Step Pause(long micros)
    {
        long until = Micros + micros;
        Fabric.Schedule.At(until, () => WakeAt(until));
        return () => Micros >= until;
    }

    public static Step All(IReadOnlyList<CallResult> results) => () => results.All(static result => result.IsOver());

    /// <summary>Combines scripts into one that runs them concurrently.</summary>
    public static IEnumerable<Step> Together(params IEnumerable<Step>[] scripts)
    {
        var running = scripts.Select(static script => script.GetEnumerator()).Where(static script => script.MoveNext()).ToList();
        while (running.Count > 0)
        {
            yield return () => running.Exists(static script => script.Current());
            running.RemoveAll(static script => script.Current() && !script.MoveNext());
        }
    }

    public CallResult Do(int partition, PrimitiveKind kind, byte[] primitive, byte operation, Action<ByteWriter> arguments)
    {
        var result = new CallResult();
        CoreOf(partition).Commands.Submit(new ScriptedCommand(kind, primitive, operation, arguments, result) { WaitsIndefinitely = true });
        return result;
    }

    public CallResult Do(int partition, TransactionOperation operation, Action<ByteWriter> arguments) =>
        Do(partition, PrimitiveKind.Transaction, TransactionLog.Key.ToArray(), (byte)operation, arguments);

    /// <summary>Sends a linearizable read of a map, without a fence.</summary>
    public CallResult Read(int partition, byte[] map, DataOperation operation, Action<ByteWriter> arguments) =>
        Ask(partition, PrimitiveKind.Map, map, (byte)operation, w =>
        {
            default(FenceMark).Write(w);
            arguments(w);
        });

    /// <summary>Sends a linearizable read of any primitive.</summary>
    public CallResult Ask(int partition, PrimitiveKind kind, byte[] primitive, byte operation, Action<ByteWriter> arguments)
    {
        var result = new CallResult();
        CoreOf(partition).Queries.Submit(new ScriptedRead(kind, primitive, operation, arguments, result) { WaitsIndefinitely = true });
        return result;
    }

    /// <summary>Sends changes of a map that happen together.</summary>
    public CallResult Change(int partition, byte[] map, params MapChange[] changes) =>
        Do(partition, PrimitiveKind.Map, map, (byte)DataOperation.Change, w => MapChange.Write(w, changes));

    /// <summary>Requests a lock without waiting for its holder. The answer Done begins with the token.</summary>
    public CallResult TryLock(int partition, byte[] wanted) => Do(partition, PrimitiveKind.Lock, wanted, (byte)WaitQueueOperation.Join, w =>
        {
            w.Int32(1); // permits
            w.Int32(1); // capacity
            w.Bool(false); // shared
            w.Bool(false); // waits
            w.Text(name);
        });

    public CallResult Unlock(int partition, byte[] held, CallResult grant) =>
        Do(partition, PrimitiveKind.Lock, held, (byte)WaitQueueOperation.Leave, w => w.Int64(grant.Number));

    public ClientCore CoreOf(int partition) =>
        Sessions.Find(partition)
        ?? Sessions.Open(partition, ServersOf?.Invoke(partition) ?? servers, SessionMillis, seed + (ulong)partition);

    public void Log(LogEvent kind, Severity level, string text)
    {
        if (Fabric.Trace.Verbose)
            Fabric.Trace.Line(Micros, name, text);
    }

    protected override void Begin(Instant now) => Sessions.BeginTurn(now);

    protected override long Poll(Instant now)
    {
        long wake;
        do
        {
            while (CanContinue)
            {
                if (_script!.MoveNext())
                    _step = _script.Current;
                else
                    _script = null;
            }
            wake = Sessions.Poll(now);
        } while (CanContinue); // a core that loses its session completes requests while it is polled
        return wake;
    }

    private ClientSessions Sessions => _sessions ??= new(this, name, SharesConnections, this);

    private bool CanContinue => _script is not null && (_step is null || _step());

    private sealed class ScriptedCommand(PrimitiveKind kind, byte[] name, byte operation, Action<ByteWriter> arguments, CallResult result)
        : Command(kind, name, operation)
    {
        internal override bool IsWanted => !result.IsOver();

        internal override bool EndsAfterWait => result.EndsAfterWait;

        internal override void Write(ByteWriter into) => arguments(into);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) =>
            result.End(code, rest.Bytes(rest.Remaining), Number, Version);

        protected internal override void OnUnavailable(string reason) => result.End(null);

        protected internal override void OnOutcomeUnknown(string reason) => result.End(null, isLost: true);
    }

    private sealed class ScriptedRead(PrimitiveKind kind, byte[] name, byte operation, Action<ByteWriter> arguments, CallResult result)
        : Query(kind, name, operation)
    {
        protected internal override void Write(ByteWriter into) => arguments(into);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => result.End(code, rest.Bytes(rest.Remaining));

        protected internal override void OnUnavailable(string reason) => result.End(null);
    }
}

using System.Text;
using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Fencing;

/// <summary>A lock, a write lock or an election. An empty group is the default group.</summary>
internal sealed record SimLock(PrimitiveKind Kind, string Group, string Name);

/// <summary>The kinds of request that can carry a fence.</summary>
internal enum FenceUse : byte
{
    Mark,
    Write,
    Read,
    Enqueue,
    Transaction,
}

/// <summary>
/// One machine with the real client core and a session in each partition that it uses. Unlike the .NET client, it does not mark a fence
/// before it uses it and does not check that the grant is held, so the members must enforce every rule themselves.
/// </summary>
internal sealed class FenceClient(SimFabric fabric, IReadOnlyList<string> servers, SimClock clock, ulong seed)
    : ClientTurns(fabric, clock),
        IEventLog
{
    private const int SessionTimeoutMillis = 4_000;
    private readonly Queue<Action> _posted = new();
    private Prng _seeds = new(seed);
    private ClientSessions? _sessions;

    public bool SharesConnections { get; init; }

    private ClientSessions Sessions => _sessions ??= new(this, "fences", SharesConnections, this);

    public Grant Acquire(SimLock wanted, int partition)
    {
        var grant = new Grant(this, wanted, partition) { WaitsIndefinitely = true };
        Post(partition, core => core.Waiters.Enter(grant));
        return grant;
    }

    /// <summary>
    /// Sends one fenced request to a partition. The group of <paramref name="fence"/> may have any spelling, and the token may be made up.
    /// <paramref name="done"/> receives a null code if no member answered.
    /// </summary>
    public void Send(int partition, FenceUse use, SimLock fence, long token, Action<AnswerCode?, string> done)
    {
        byte[] name = Encoding.UTF8.GetBytes(fence.Name);
        if (fence.Group.Length > 0)
            name = [.. Encoding.UTF8.GetBytes(fence.Group), FenceName.Separator, .. name];
        byte[] arguments = ArgumentsOf(
            use,
            new FenceMark
            {
                Kind = fence.Kind,
                Name = name,
                Token = token,
            }
        );
        Post(partition, core =>
        {
            if (use == FenceUse.Read)
                core.Queries.Submit(new FencedRead(arguments, done));
            else
                core.Commands.Submit(new FencedCommand(use, arguments, done));
        });
    }

    /// <summary>Sends one command of a transaction that spans partitions, and passes the code and the fields of its answer on.</summary>
    public void Send(int partition, TransactionOperation operation, Action<ByteWriter> arguments, Action<AnswerCode, byte[]> done) =>
        Post(partition, core => core.Commands.Submit(new TransactionCommand(operation, arguments, done) { WaitsIndefinitely = true }));

    public void Log(LogEvent kind, Severity level, string text)
    {
        if (Fabric.Trace.Verbose)
            Fabric.Trace.Line(Micros, "client " + Network.Number, text);
    }

    protected override void Begin(Instant now) => Sessions.BeginTurn(now);

    protected override long Poll(Instant now)
    {
        while (_posted.TryDequeue(out var work))
            work();
        return Sessions.Poll(now);
    }

    private void Post(int partition, Action<ClientCore> work)
    {
        _posted.Enqueue(() => work(CoreOf(partition)));
        WakeSoon();
    }

    private ClientCore CoreOf(int partition) =>
        Sessions.Find(partition) ?? Sessions.Open(partition, servers, SessionTimeoutMillis, _seeds.Next());

    private static byte[] ArgumentsOf(FenceUse use, in FenceMark fence)
    {
        var w = new ByteWriter();
        fence.Write(w);
        if (use == FenceUse.Read)
            w.Sized("key"u8);
        else if (use == FenceUse.Enqueue)
        {
            w.Byte((byte)QueuePart.Items);
            w.Int64(0);
            w.Sized("item"u8);
        }
        else if (use != FenceUse.Mark)
        {
            w.Int32(1);
            new DataChange
            {
                Action = DataAction.Set,
                Key = "key"u8,
                Value = "value"u8,
            }.Write(w);
        }
        if (use != FenceUse.Transaction)
            return w.Written.ToArray();
        var run = new ByteWriter();
        run.Int32(1);
        new TransactionPart
        {
            Kind = PrimitiveKind.Map,
            Name = "data"u8,
            Operation = (byte)DataOperation.Change,
            Arguments = w.Written,
        }.Write(run);
        return run.Written.ToArray();
    }

    private static string ReasonOf(AnswerCode code, ref ByteReader rest) =>
        code is AnswerCode.Invalid or AnswerCode.Locked ? rest.Text() : "";

    /// <summary>A request for a lock, and the grant once it is held.</summary>
    internal sealed class Grant(FenceClient client, SimLock wanted, int partition)
        : Waiter(wanted.Kind, Encoding.UTF8.GetBytes(wanted.Name))
    {
        public SimLock Lock => wanted;

        /// <summary>Gets a value indicating whether the grant was released or lost, or will never be given.</summary>
        public bool IsOver { get; private set; }

        /// <summary>Gets a value indicating whether the client may consider the lock held now, by its own clock.</summary>
        public bool IsHeld => !IsOver && State == WaiterState.Held && client.Now.Micros < client.CoreOf(partition).LostAt;

        public void Release()
        {
            IsOver = true;
            client.Post(partition, core => core.Waiters.Leave(this));
        }

        protected internal override void OnGranted() =>
            client.Log(LogEvent.ClientWork, Severity.Info, $"holds {wanted} with token 0x{Token:x}");

        protected internal override void OnEnded(WaitFailure end, string reason) => IsOver = true;

        protected internal override void OnLost() => IsOver = true;

        protected internal override void OnUnavailable(string reason) => IsOver = true;
    }

    private sealed class FencedCommand(FenceUse use, byte[] arguments, Action<AnswerCode?, string> done)
        : Command(
            use switch
            {
                FenceUse.Enqueue => PrimitiveKind.WorkQueue,
                FenceUse.Transaction => PrimitiveKind.Transaction,
                _ => PrimitiveKind.Map,
            },
            "data"u8.ToArray(),
            use switch
            {
                FenceUse.Mark => (byte)DataOperation.Mark,
                FenceUse.Enqueue => (byte)QueueOperation.Add,
                FenceUse.Transaction => (byte)TransactionOperation.Run,
                _ => (byte)DataOperation.Change,
            }
        )
    {
        private bool _isOver;

        internal override bool IsWanted => !_isOver;

        internal override void Write(ByteWriter into) => into.Bytes(arguments);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            if (use == FenceUse.Transaction && code == AnswerCode.No)
            {
                rest.Int32(); // the part that failed
                code = (AnswerCode)rest.Byte();
            }
            End(code, ReasonOf(code, ref rest));
        }

        protected internal override void OnUnavailable(string reason) => End(null, reason);

        protected internal override void OnOutcomeUnknown(string reason) => End(null, reason);

        private void End(AnswerCode? code, string reason)
        {
            if (_isOver)
                return;
            _isOver = true;
            done(code, reason);
        }
    }

    private sealed class TransactionCommand(TransactionOperation operation, Action<ByteWriter> arguments, Action<AnswerCode, byte[]> done)
        : Command(PrimitiveKind.Transaction, TransactionLog.Key.ToArray(), (byte)operation)
    {
        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into) => arguments(into);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest) => done(code, rest.Bytes(rest.Remaining).ToArray());
    }

    private sealed class FencedRead(byte[] arguments, Action<AnswerCode?, string> done)
        : Query(PrimitiveKind.Map, "data"u8.ToArray(), (byte)DataOperation.Get)
    {
        protected internal override void Write(ByteWriter into) => into.Bytes(arguments);

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) =>
            done(code == AnswerCode.No ? AnswerCode.Done : code, ReasonOf(code, ref rest));

        protected internal override void OnUnavailable(string reason) => done(null, reason);
    }
}

using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Sends this member's own commands to a partition, usually to the catalog in the root, by the same path as a client's commands.
/// Commands are pipelined in order over one session, which is closed when it has been idle for a while. A command that is in flight when
/// the session breaks is not sent again: its caller repeats it, so every command must be safe to repeat.
/// </summary>
internal sealed class InternalClient(ISessions sessions, RulesMonitor rules)
{
    /// <summary>
    /// The most commands that wait for their answers. The partition keeps each answer, of a few bytes, until it is confirmed. All abandoned
    /// transactions that one check finds fit, so they share one round trip (transactions.md §4).
    /// </summary>
    public const int MaxInFlight = 1_024;

    private const int TimeoutMillis = 10_000;

    /// <summary>How long an unused session stays open. A partition that has a session cannot idle (partitions.md §2).</summary>
    private const long IdleMicros = 1_000_000;

    /// <summary>The shortest time between two attempts to open a session.</summary>
    private const long ReopenMicros = 250_000;

    /// <summary>How often the client checks whether this member accepts writes again.</summary>
    private const long PollMicros = 25_000;

    private readonly Queue<PendingCommand> _unsent = new();
    private readonly Queue<PendingCommand> _inFlight = new();
    private Link? _link;
    private long _notBefore;
    private long _openedAt = long.MinValue;
    private long _usedAt;
    private long _lastNumber;

    /// <summary>Gets a value indicating whether a command is queued or waits for its answer.</summary>
    public bool IsBusy => _unsent.Count + _inFlight.Count > 0;

    /// <summary>Gets the time of the next attempt to send. An awaited answer or handshake causes a turn by itself.</summary>
    public long NextWake => HasSendable ? _notBefore : Instant.Never;

    /// <summary>
    /// Gets the number of the newest command that was answered. This member has applied it, and therefore everything that the partition
    /// had committed when the command was queued.
    /// </summary>
    public long Answered { get; private set; }

    private bool HasSendable => _unsent.Count > 0 && _inFlight.Count < Window && _link is not { IsAttached: false };

    private static int Window
    {
        get
        {
            int window = MaxInFlight;
            Mutants.Swap(Mutant.AbandonedInSmallBatches, ref window, 2);
            return window;
        }
    }

    /// <summary>Determines whether the command with this number is queued or waits for its answer. Number 0 is never pending.</summary>
    public bool IsPending(long number) => (_inFlight.TryPeek(out var oldest) || _unsent.TryPeek(out oldest)) && number >= oldest.Number;

    /// <summary>Queues an operation on the catalog.</summary>
    /// <param name="heard">Receives the answer.</param>
    /// <param name="lost">Is called instead if the session breaks while the command is in flight.</param>
    /// <param name="level">The level that an operator's command needs, if the member's own writes may not begin it.</param>
    /// <returns>The number of the command, for <see cref="IsPending"/> and <see cref="Answered"/>.</returns>
    public long Enqueue(
        GroupOperation operation,
        Action<ByteWriter> arguments,
        Action<AnswerCode>? heard = null,
        Action? lost = null,
        RulesLevel level = RulesLevel.Initial
    ) => Enqueue(new(++_lastNumber, Encode(PrimitiveKind.Groups, GroupRow.CatalogName, (byte)operation, arguments), heard, lost, level));

    /// <summary>Queues an operation on a transaction that spans partitions. A command that is lost gets no answer.</summary>
    public long Enqueue(TransactionOperation operation, Action<ByteWriter> arguments, Action<AnswerCode>? heard = null) =>
        Enqueue(new(++_lastNumber, Encode(PrimitiveKind.Transaction, TransactionLog.Name, (byte)operation, arguments), heard));

    public void Poll(Instant now)
    {
        if (HasSendable)
        {
            // Every turn tries, because an answer makes room in the window long before the next poll.
            if (!sessions.Serving || !sessions.WindowOpen)
                _notBefore = now.Micros + PollMicros;
            else if (_link is null)
                Open(now);
            else
                Send(now, _link);
        }
        else if (_link is { IsAttached: true } link && !IsBusy && now.Micros - _usedAt >= IdleMicros && sessions.WindowOpen)
        {
            _link = null;
            sessions.CloseSession(link);
        }
    }

    private long Enqueue(PendingCommand command)
    {
        _unsent.Enqueue(command);
        return command.Number;
    }

    private static byte[] Encode(PrimitiveKind kind, string name, byte operation, Action<ByteWriter> arguments)
    {
        var w = new ByteWriter(256);
        w.Byte((byte)kind);
        w.Text(name);
        w.Byte(operation);
        arguments(w);
        return w.Written.ToArray();
    }

    private void Open(Instant now)
    {
        _notBefore = _openedAt + ReopenMicros;
        if (now.Micros < _notBefore)
            return;
        _openedAt = now.Micros;
        _link = new Link(this);
        sessions.Open(_link, TimeoutMillis);
    }

    private void Send(Instant now, Link link)
    {
        _usedAt = now.Micros;
        sessions.Touch(link);
        while (HasSendable && sessions.WindowOpen)
        {
            var command = _unsent.Dequeue();
            _inFlight.Enqueue(command);
            var w = new ByteWriter(command.Bytes.Length + 24);
            w.Int32(PrimitiveRequest.MarkerOf(command.Level > rules.InternalLevel ? command.Level : rules.InternalLevel));
            w.Int64(command.Number);
            w.Int64(Answered);
            w.Bytes(command.Bytes);
            sessions.Write(link, w.Written);
        }
    }

    private void OnAnswer(ReadOnlySpan<byte> result)
    {
        var command = _inFlight.Dequeue();
        Answered = command.Number;
        command.OnAnswer?.Invoke(CommandResult.Is(result, command.Number) ? (AnswerCode)result[sizeof(long)] : AnswerCode.Invalid);
    }

    private void OnBroken(Link link)
    {
        if (link != _link)
            return; // it was being closed, and had nothing in flight
        _link = null;
        while (_inFlight.TryDequeue(out var command))
            command.Lost?.Invoke();
    }

    private void OnClosed(Link link) => sessions.Gone(link);

    private sealed record PendingCommand(
        long Number,
        byte[] Bytes,
        Action<AnswerCode>? OnAnswer,
        Action? Lost = null,
        RulesLevel Level = default
    );

    /// <summary>The connection of one session.</summary>
    private sealed class Link(InternalClient client) : SessionConnection
    {
        public bool IsAttached { get; private set; }

        public override void OnHandshake(in AttachResult result)
        {
            IsAttached = result.Status == AttachStatus.Attached;
            if (!IsAttached)
                client.OnBroken(this);
        }

        public override void BeforeApply() { }

        public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
        {
            if (result.IsEmpty)
                client.OnClosed(this);
            else
                client.OnAnswer(result);
        }

        public override void OnSynced(long token) { }

        public override void Disconnect(string reason) => client.OnBroken(this);
    }
}

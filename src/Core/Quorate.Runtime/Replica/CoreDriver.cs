using Quorate.Storage;

namespace Quorate.Runtime.Replica;

/// <summary>
/// Passes inputs to a protocol core, and refreshes its status after each (DESIGN §1). A step only adds actions to <see cref="Outbox"/>, so
/// the parts of a <see cref="ReplicaHost"/> may step the core at any time. The host performs the actions later in the turn.
/// </summary>
internal sealed class CoreDriver(IProtocolCore core, PartitionLog log, IEventLog eventLog)
{
    private bool _needsPoll;
    private long _answeredUpTo;

    public IProtocolCore Core => core;
    public Outbox Outbox { get; } = new();
    public ReplicaStatus Status { get; private set; }

    /// <summary>Gets or sets the time that the next steps carry.</summary>
    public Instant Now { get; set; }

    public bool CheckInvariants { get; set; }

    /// <inheritdoc cref="ReplicaHost.Suspend"/>
    public bool IsSuspended { get; set; }

    /// <summary>Gets the recovered state while the core waits to be started with it.</summary>
    public Recovered? PendingStart { get; private set; }

    public bool Begun => PendingStart is null;

    /// <summary>Gets or sets whether the replica had input since its last turn.</summary>
    public bool NeedsPoll
    {
        get => _needsPoll;
        set
        {
            _needsPoll = value;
            log.Signal.Raise();
        }
    }

    /// <summary>Keeps the recovered state, and drops notifications until <see cref="Start"/>.</summary>
    public void DeferStart(Recovered recovered) => PendingStart = recovered;

    public void Start(Instant now, Recovered recovered)
    {
        PendingStart = null;
        core.Start(now, recovered, Outbox);
        Now = now;
        Notify(new Answered(0)); // no keep-alive has been reported yet
    }

    /// <summary>Passes a message of the host to the core, and requests a turn.</summary>
    public void Notify(HostMessage message)
    {
        NeedsPoll = true;
        if (Begun)
            Receive(Sender.Host, message);
    }

    /// <summary>Passes on the time up to which keep-alives were reported to the leader, if it has changed (decision 0005).</summary>
    public void NotifyAnswered(long upTo)
    {
        if (upTo == _answeredUpTo)
            return;
        _answeredUpTo = upTo;
        Notify(new Answered(upTo));
    }

    public void Receive(in Sender from, ProtocolMessage message)
    {
        core.Receive(Now, from, message, Outbox);
        Stepped();
    }

    public void Propose(ReadOnlySpan<Proposal> proposals)
    {
        core.Propose(Now, proposals, Outbox);
        Stepped();
    }

    public void ReportDurable(Ticket durable)
    {
        core.Durable(Now, durable, Outbox);
        Stepped();
    }

    /// <summary>Fires the core's timer if it is due. Returns true if it fired.</summary>
    public bool WakeIfDue(Instant now)
    {
        if (core.NextWake > now.Micros)
            return false;
        core.Wake(now, Outbox);
        Stepped();
        return true;
    }

    private void Stepped()
    {
        int marked = Status.Marked;
        Status = core.StatusAt(Now);
        if (Status.Marked != marked)
            CoreLogMessages.LogDamageChange(eventLog, marked, Status);
        if (CheckInvariants)
            core.CheckInvariants();
    }
}

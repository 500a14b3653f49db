using System.Buffers.Binary;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Follows the committed log of a partition. It keeps the applied position, opens terms, enforces the term fence (sessions.md §3), and
/// passes each command to the class that applies it.
/// </summary>
internal sealed class EntryDispatcher(
    SessionContext context,
    SessionPrepare prepare,
    SessionApplier applier,
    OrderedSessions ordered,
    LeaderSessions leader,
    LeaderExpiry expiry,
    RecoveryHoldBack holdBack,
    SyncWaiters syncs
)
{
    private readonly SessionTable _table = context.Table;

    public ulong AppliedTerm { get; private set; }

    /// <summary>Gets the time, in microseconds, at which the current leadership or ordered term opened at this member.</summary>
    public long LeaderSince { get; private set; }

    /// <summary>Gets the log index of the applied configuration, or 0 for the initial one.</summary>
    public long ConfigurationIndex { get; private set; }

    public void Apply(in EntryView entry)
    {
        BeginEntry(entry.Index, entry.Term);
        switch (entry.Kind)
        {
            case EntryKind.TermOpened:
                OpenTerm(entry);
                break;
            case EntryKind.Noop:
                _table.CloseTerm();
                break;
            case EntryKind.Configuration:
                ApplyConfiguration(
                    ClusterConfiguration.Decode(entry.Payload)
                        ?? throw new InvariantException("ConfigurationReadable", $"index {entry.Index}")
                );
                break;
            default:
                ApplyCommand(Command.Read(entry.Payload));
                break;
        }
    }

    /// <summary>Advances the applied index. The caller applies the entry's commands.</summary>
    public void BeginEntry(long index, ulong term)
    {
        Invariant.That(index == context.AppliedIndex + 1, "ApplyInOrder", $"entry {index} after {context.AppliedIndex}");
        context.AppliedIndex = index;
        AppliedTerm = term;
    }

    private void OpenTerm(in EntryView entry)
    {
        bool raises = entry.Payload.Length > 0 && entry.Payload[0] == 1;
        ulong term = entry.Payload.Length > 1 ? BinaryPrimitives.ReadUInt64LittleEndian(entry.Payload[1..]) : entry.Term;
        Mutants.Swap(Mutant.EpochBitFromConfiguration, ref raises, context.Configuration.VoterCount > 1);
        Rules.Reached(Rule.EpochRaised, raises);
        Rules.Reached(Rule.LoneTermOpened, !raises);
        var loss = entry.Payload.Length > 9 ? (HistoryLoss)entry.Payload[9] : HistoryLoss.None;
        holdBack.CountWaitWithoutLeader(loss);
        long last = _table.Zxid;
        _table.OpenTerm(term, raises);
        _table.ContinueAfterLoss(loss);
        var keeper = context.Machine as IChangeKeepingMachine;
        if (_table.Zxid != last)
            keeper?.OnVersionsSkipped(last, _table.Zxid);
        keeper?.OnPossibleFork(last);
        if (context.Status.OrdersRequests)
            ordered.BeginTerm();
        else if (context.Status.Role == Role.Leader && context.Status.Term == term)
            leader.Open(term, loss);
        else
            return;
        LeaderSince = context.Time.Now.Micros;
        syncs.RequestAgain();
    }

    private void ApplyCommand(in Command command)
    {
        if (command.Kind >= CommandKind.Request)
        {
            ordered.Apply(command);
            return;
        }
        bool prepared = prepare.IsOpen && command.Term == prepare.Term;
        bool isFenced = command.Term != _table.OpenedTerm;
        Rules.Reached(Rule.FenceSkipped, isFenced);
        Mutants.Swap(Mutant.FenceUnchecked, ref isFenced, false);
        if (isFenced)
            return; // the fence (sessions.md §3.2): every member skips it, and it takes no zxid or number
        _table.Stamp(command.Stamp);
        switch (command.Kind)
        {
            case CommandKind.Epoch:
                _table.RaiseEpoch();
                expiry.OnEpochApplied();
                break;
            case CommandKind.Expire:
                Rules.Reached(Rule.SessionExpired);
                applier.ExpireSession(command.Session);
                break;
            case CommandKind.Sweep:
                applier.ApplyToMachine(command, false);
                break;
            default:
                applier.ApplyRequest(command);
                break;
        }
        if (prepared)
            prepare.OnApplied();
    }

    /// <summary>Applies a configuration at the current position.</summary>
    public void ApplyConfiguration(ClusterConfiguration configuration)
    {
        // A new member replays the changes from before its time, which may be thousands.
        bool isOwn = (configuration.Find(context.Self) ?? context.Configuration.Find(context.Self)) is not null;
        SetUnloggedConfiguration(configuration);
        ConfigurationIndex = context.AppliedIndex;
        _table.Votes.Discard(); // a member id may belong to another machine from here on
#if MUTANTS
        for (byte m = 1; m < 255 && Mutants.On(Mutant.PositionResetByRemoval); m++)
            if (configuration.Find(new ReplicaId(m)) is null)
                _table.Advance(m, default);
#endif
        if (isOwn)
            context.Log.Log(LogEvent.Configuration, Severity.Info, $"configuration at index {context.AppliedIndex}: {configuration}");
    }

    /// <summary>
    /// Sets the members of a partition whose log does not record them (partitions.md §7). This changes whom the member sends to and
    /// accepts frames from, but no replicated state.
    /// </summary>
    public void SetUnloggedConfiguration(ClusterConfiguration configuration)
    {
        expiry.OnConfiguration(configuration);
        context.Configuration = configuration;
    }

    /// <summary>Moves the applied position to that of an installed snapshot.</summary>
    public void SkipTo(in SnapshotIdentity snapshot, ConfigurationAt configuration)
    {
        context.AppliedIndex = snapshot.Index;
        AppliedTerm = snapshot.Term;
        context.Configuration = configuration.Configuration;
        ConfigurationIndex = configuration.Index;
    }
}

using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// The session work where there is no leader, or the leader may be Byzantine (sessions.md §8; <see cref="ReplicaStatus.OrdersRequests"/>).
/// The request itself is ordered. Every member prepares it at apply, as a leader would but without pending changes, and then applies
/// the resulting command like any other.
/// </summary>
internal sealed class OrderedSessions(
    SessionContext context,
    SessionPrepare prepare,
    RequestWindow window,
    SessionProposals proposals,
    SessionApplier applier,
    OrderedSettings settings,
    SilenceVoting voting,
    SessionVouching vouching
)
{
    /// <summary>The time without progress after which a proposal is repeated. A core can lose one without reporting it.</summary>
    public const long ProposeAgainMicros = 2_000_000;

    private const int MaxDuePerHeartbeat = 1_000;
    private const int MinDirectTimeoutMillis = 4_000;
    private const int MaxDirectTimeoutMillis = 60_000;

    private readonly SessionTable _table = context.Table;
    private readonly SweepCollector _sweeps = new(context);
    private readonly ByteWriter _prepared = new(1024);
    private long _nextToPropose = 1;
    private long _round; // grows when the window is proposed again; a skipped request of an earlier round needs no action
    private long _progressAt;
    private long _nextDue;
    private bool _hasSwept;

    public long ExpiredCount => voting.ExpiredCount;

    public void ProposeRequests()
    {
        long budget = context.Status.MayPropose;
        long now = context.NowMicros;
        if (!context.MayPrepare || !proposals.Fits(budget) || !context.IsConfigured || !settings.EnsureAgreed(ref budget))
            return;
        if (_nextToPropose < window.FirstNumber)
            _nextToPropose = window.FirstNumber;
        if (_nextToPropose == window.FirstNumber)
            _progressAt = now;
        else if (now - _progressAt > ProposeAgainMicros)
            ProposeAgain();
        while (_nextToPropose < window.NextNumber)
        {
            if (!proposals.MayPrepare(budget))
                return;
            ref var slot = ref window[_nextToPropose];
            window.EmptyIfAbandoned(ref slot);
            slot.SentIn = _round;
            var request = new Command { Kind = CommandKind.Request, Position = context.Origin with { Number = _nextToPropose++ } };
            budget -= proposals.ProposeOrdered(request, window.BytesToSend(slot));
        }
        vouching.ProposeVouches(ref budget);
        voting.ProposeVotes(ref budget);
        bool leads = context.Status.Leader == context.Self;
        while (leads && _sweeps.IsSweepDue && proposals.MayPrepare(budget))
            Sweep(ref budget);
        // In a Byzantine group every member reports how much time has passed.
        if (!(leads || context.NeedsWitnesses) || now < _nextDue)
            return;
        _nextDue = now + context.Options.HeartbeatMicros; // items stay due until they are applied; proposing one twice is harmless
        if (_sweeps.HasDue())
            ProposeSweeps(_sweeps.CollectDue(leads ? MaxDuePerHeartbeat : 0), ref budget);
    }

    /// <summary>Starts over at the beginning of the window, because proposals may have been lost.</summary>
    public void ProposeAgain()
    {
        _nextToPropose = window.FirstNumber;
        _progressAt = context.NowMicros;
        _round++;
    }

    /// <summary>
    /// Proposes the deletions, and then an empty request that advances log time for the next sweep. A deletion with that timestamp could
    /// hit a node that was renewed in the meantime. In a Byzantine group, only the primary's clock sets log time.
    /// </summary>
    private void Sweep(ref long budget)
    {
        ProposeSweeps(_sweeps.CollectSweep(), ref budget);
        if (!_sweeps.IsSweepDue && _sweeps.NeededLogTimeMillis is not 0 and var needed && !context.NeedsWitnesses && proposals.Fits(budget))
            budget -= proposals.ProposeOrdered(new Command { Kind = CommandKind.SweepRequest, Stamp = needed }, []);
    }

    private void ProposeSweeps(List<byte[]> requests, ref long budget)
    {
        foreach (var request in requests)
        {
            if (!proposals.Fits(budget))
                return;
            var position = new StreamPosition { Number = context.NeedsWitnesses && !_hasSwept ? 1 : 0 };
            _hasSwept = true;
            var sweep = new Command
            {
                Kind = CommandKind.SweepRequest,
                Position = position,
                Connection = _table.Zxid,
            };
            budget -= proposals.ProposeOrdered(sweep, request);
        }
    }

    public void BeginTerm()
    {
        ProposeAgain();
        context.RenewAll();
    }

    /// <summary>Takes stream positions and settings from the state of an installed snapshot.</summary>
    public void OnSnapshotInstalled()
    {
        if (prepare.IsOpen)
            OpenPrepare();
    }

    private void OpenPrepare()
    {
        prepare.Open(0);
        if (_table.Settings.Length > 0)
            settings.Activate(_table.Settings);
    }

    /// <summary>Validates and applies a command at its position in the log (sessions.md §8).</summary>
    public void Apply(in Command command)
    {
        if (!prepare.IsOpen)
            OpenPrepare();
        // PBFT opens no terms. A member's first request and first sweep after a start have the number 1 (watches.md §6).
        if (command.Position.Number == 1 && context.NeedsWitnesses)
            (context.Machine as IChangeKeepingMachine)?.OnPossibleFork(_table.Zxid);
        switch (command.Kind)
        {
            case CommandKind.Request:
                ApplyRequest(command);
                break;
            case CommandKind.Vote:
                voting.Apply(command);
                break;
            case CommandKind.Settings:
                settings.Apply(command);
                break;
            case CommandKind.Vouch:
                if (vouching.ApplyVouch(command) is { } claim)
                    applier.MoveSession(_table.Find(command.Session)!, claim.For, claim.TimeoutMillis, vouching.ConnectionOf(claim));
                break;
            default:
                if (_table.Settings.Length == 0)
                    break;
                _table.Stamp(command.Stamp);
                _prepared.Clear();
                int witnesses = QuorumSystem.Witnesses(context.Configuration);
                prepare.PrepareOrderedSweep(command, witnesses, _prepared);
                applier.ApplyToMachine(Command.Read(_prepared.Written), false);
                prepare.OnApplied();
                break;
        }
    }

    /// <summary>Applies a request if it is the next of its stream. Otherwise it is skipped, and its member proposes it again.</summary>
    private void ApplyRequest(in Command command)
    {
        if (_table.Settings.Length == 0 || !prepare.IsNextInStream(command.Member, command.Position, context.Configuration))
        {
            OnSkipped(command);
            return;
        }
        _table.Stamp(command.Stamp);
        if (!StreamRequest.TryRead(command.Body, out var request))
            request = new StreamRequest { Kind = CommandKind.Empty };
        _prepared.Clear();
        prepare.Prepare(command.Member, command.Position, request, command.Stamp, _prepared);
        applier.ApplyRequest(Command.Read(_prepared.Written));
        prepare.OnApplied();
        if (command.Member == context.Self.Value)
            _progressAt = context.NowMicros;
    }

    private void OnSkipped(in Command command)
    {
        if (command.Member != context.Self.Value || !context.IsOwn(command.Position))
            return;
        long n = command.Position.Number;
        if (n < window.FirstNumber || n >= _nextToPropose || window[n].SentIn < _round)
            return; // a duplicate, or already handled
        ProposeAgain();
    }

    /// <summary>
    /// Opens the session of a direct client, which talks to all members and is attached to none (pbft.md §17 H3, H4). Its ordered
    /// requests are its keep-alives, and it expires by vote. Returns 0 if the group has not agreed on its settings yet.
    /// </summary>
    public long OpenDirect(int timeoutMillis, long stamp)
    {
        if (_table.Settings.Length == 0)
            return 0;
        _table.Stamp(stamp);
        var session = _table.Add(0, Math.Clamp(timeoutMillis, MinDirectTimeoutMillis, MaxDirectTimeoutMillis), 0, default);
        session.TouchedAt = context.ExpiryMicros;
        _table.NextZxid();
        return session.Id;
    }

    public void TouchDirect(long session, long stamp)
    {
        _table.Stamp(stamp);
        _table.Find(session)!.TouchedAt = context.ExpiryMicros;
    }

    /// <summary>Prepares and applies a direct client's write at the current position. Returns the zxid.</summary>
    public long WriteDirect(in PublicKey key, long session, ReadOnlySpan<byte> request, long stamp)
    {
        if (!prepare.IsOpen)
            OpenPrepare();
        _prepared.Clear();
        prepare.PrepareSweep(request, stamp, _prepared, session, key);
        long zxid = applier.ApplyToMachine(Command.Read(_prepared.Written), wantsResult: true);
        prepare.OnApplied();
        return zxid;
    }
}

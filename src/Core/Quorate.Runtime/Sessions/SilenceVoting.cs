using Quorate.Protocols.Quorums;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Expires sessions by vote where there is no trusted leader (sessions.md §8). Every member times every session on its own clock. The
/// vote of the session's own member is enough; otherwise a quorum must vote within half the session's timeout. A member withdraws its
/// vote as soon as it receives a keep-alive.
/// </summary>
internal sealed class SilenceVoting(
    SessionContext context,
    MemberStreams streams,
    SessionProposals proposals,
    RecoveryHoldBack holdBack,
    SessionApplier applier,
    AbandonedSessions abandoned
)
{
    private const int VoteBytes = 2 + 8;

    private readonly SessionTable _table = context.Table;
    private readonly SortedDictionary<long, long> _votedAt = []; // by session
    private long _nextCheck;
    private long _lastVote;

    /// <summary>Gets the number of sessions for which this member's vote was the deciding one.</summary>
    public long ExpiredCount { get; private set; }

    public void ProposeVotes(ref long budget)
    {
        long now = context.NowMicros;
        if (abandoned.Collect().Count == 0 && now < _nextCheck)
            return;
        _nextCheck = now + 4 * context.Options.HeartbeatMicros;
        context.Idle.EndOwnOverdue();
        long extra = context.Configuration.Members.Length == 1 ? 0 : ExpiryMargin.For(streams.LongestServing);
        foreach (var s in _table.Sessions)
        {
            // A Byzantine primary can delay a withdrawal, so the other members wait that much longer (pbft.md §17 H3). Otherwise votes
            // from different periods of silence could add up to a quorum.
            long held = s.Attached.Member == context.Self.Value ? 0 : context.Status.MayBeHeldBack;
            Mutants.Swap(Mutant.PbftSilentInTurn, ref held, 0);
            context.Meter.Spend(Work.Lookup);
            long margin = ExpiryMargin.NeededBy(s, extra, context.AllRenewedAt);
            bool silent = context.ExpiryMicros - s.TouchedAt > holdBack.TimeoutOf(s) + margin + held;
            bool voted = _votedAt.TryGetValue(s.Id, out long at);
            if (silent ? voted && now - at < s.TimeoutMillis * Instant.MicrosPerMilli / 4 : !voted)
                continue;
            // A withdrawal never waits for the meter, because a delay could let the session expire.
            if (silent ? !proposals.MayPrepare(budget) : !proposals.Fits(budget))
            {
                _nextCheck = proposals.AwaitsMeter ? 0 : _nextCheck;
                continue;
            }
            if (silent)
                _votedAt[s.Id] = now;
            else
                _votedAt.Remove(s.Id);
            var position = new StreamPosition(context.Origin.Directory, s.Attached.Run, ++_lastVote);
            var vote = new Command
            {
                Kind = CommandKind.Vote,
                Session = s.Id,
                Connection = s.Attached.Connection,
                Position = position,
            };
            budget -= proposals.ProposeOrdered(vote, VoteBody(s.Attached.Member, silent));
        }
    }

    private byte[] VoteBody(byte attachedAt, bool silent)
    {
        byte[] body = new byte[VoteBytes];
        body[0] = attachedAt;
        body[1] = silent ? (byte)1 : (byte)0;
        BitConverter.TryWriteBytes(body.AsSpan(2), context.Origin.Run);
        return body;
    }

    public void Apply(in Command command)
    {
        _table.Stamp(command.Stamp);
        if (command.Body.Length != VoteBytes)
            return;
        var silent = command.Body[1] == 1;
        var run = BitConverter.ToUInt64(command.Body[2..]);
        var number = command.Position.Number;
        bool isNewest = _table.Votes.TryAdvance(command.Member, run, number);
        if (_table.Find(command.Session) is not { } session)
            return;
        if (session.Attached != new Attachment(command.Body[0], command.Position.Run, command.Connection))
            return;
        if (!context.Configuration.Names(new ReplicaId(command.Member), command.Position.Directory))
            return;
        if (!silent)
        {
#if MUTANTS
            if (Mutants.On(Mutant.PbftTakesBackInOrderOnly) && !isNewest)
                return;
#endif
            _table.Votes.Withdraw(command.Session, command.Member, run, number); // counts even if later votes were ordered before it
            return;
        }
        if (!isNewest)
            return; // a replay of an old vote
        _table.Votes.Cast(command.Session, new SilenceVote(command.Member, _table.LogTimeMillis, run, number));
        bool mine = command.Member == context.Self.Value;
        if (mine && run != context.Origin.Run)
            _votedAt.TryAdd(command.Session, long.MinValue / 2); // this run may have to withdraw it
        if (command.Member != session.Attached.Member && !HasQuorum(session))
            return;
        Rules.Reached(Rule.SessionExpired);
        if (mine)
            ExpiredCount++;
        applier.ExpireSession(command.Session);
    }

    private bool HasQuorum(Session session)
    {
        var votes = new RecentVotes(_table.Votes.On(session.Id), _table.LogTimeMillis - session.TimeoutMillis / 2);
        long reached = QuorumSystem.Reached(context.Configuration, QuorumPhase.Election, votes);
        Mutants.Swap(Mutant.PbftSilenceByFewer, ref reached, QuorumSystem.Witnessed(context.Configuration, votes));
        return reached >= 1;
    }

    private readonly struct RecentVotes(IReadOnlyList<SilenceVote> votes, long since) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter)
        {
            foreach (var vote in votes)
                if (vote.Member == voter.Id.Value && vote.AtMillis >= since)
                    return 1;
            return 0;
        }
    }
}

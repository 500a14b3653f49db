using System.Runtime.InteropServices;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Sessions;

/// <summary>Requests a read index for each client sync, and answers the sync when that index is applied (sessions.md §7.3).</summary>
internal sealed class SyncWaiters(SessionContext context, SessionProposals proposals)
{
    private readonly List<SyncWaiter> _syncs = [];
    private long _lastToken;
    private long _lastRead;
    private long _retryAt;
    private bool _hasUnrequested;

    private struct SyncWaiter
    {
        public SessionConnection Connection;
        public long Token;
        public long Proposal; // 0 until a read index is requested
        public long First; // the first proposal made for this sync; the answer to it or to any later one is valid
        public long Position; // -1 until the read index is known
        public long RequestedFrame;
        public long RequestedAt;
    }

    public int Count => _syncs.Count;

    public long Add(SessionConnection connection)
    {
        _syncs.Add(
            new SyncWaiter
            {
                Connection = connection,
                Token = ++_lastToken,
                Position = -1,
            }
        );
        _hasUnrequested = true;
        Mutants.Swap(Mutant.SyncAnsweredLocally, ref CollectionsMarshal.AsSpan(_syncs)[^1].Position, context.AppliedIndex);
        return _lastToken;
    }

    /// <summary>
    /// Requests one read index for all syncs that need one. A request counts as lost after two heartbeat intervals, provided that the
    /// leader has echoed a frame that was sent after it.
    /// </summary>
    public void RequestReadIndex(long framesSent, long frameEchoed)
    {
        long now = context.NowMicros;
        long timeout = 2 * context.Options.HeartbeatMicros;
        if (_syncs.Count == 0 || !(_hasUnrequested || now >= _retryAt))
            return;
        _hasUnrequested = false;
        _retryAt = now + timeout;
        long proposal = 0;
        foreach (ref var s in CollectionsMarshal.AsSpan(_syncs))
        {
            if (s.Position >= 0)
                continue;
            bool lost = now - s.RequestedAt > timeout && frameEchoed >= s.RequestedFrame;
            if (s.Proposal != 0 && !lost)
                continue;
            if (proposal == 0)
            {
                proposal = ProposalIds.OfState(++_lastRead);
                proposals.Pending.Add(new Proposal(proposal, ProposalKind.Read));
            }
            s.Proposal = proposal;
            if (s.First == 0)
                s.First = proposal;
            s.RequestedFrame = framesSent + 1;
            s.RequestedAt = now;
        }
    }

    public void OnReadAnswer(long proposal, AnswerKind answer, long position)
    {
        foreach (ref var s in CollectionsMarshal.AsSpan(_syncs))
        {
            if (s.Position >= 0)
                continue;
            if (answer == AnswerKind.ReadAt)
            {
                // Read ids are negative and decrease, so <= means the first request or a later one. All of them count: if a round
                // takes longer than a heartbeat's echo, the answer to the newest request alone would never arrive in time.
                if (s.First != 0 && proposal <= s.First)
                    s.Position = position;
            }
            else if (s.Proposal == proposal)
                s.Proposal = 0; // refused, so it is requested again with a new id
        }
        if (answer != AnswerKind.ReadAt)
            _retryAt = context.NowMicros + context.Options.HeartbeatMicros;
    }

    public void AnswerApplied()
    {
        int kept = 0;
        for (int i = 0; i < _syncs.Count; i++)
        {
            var s = _syncs[i];
            if (s.Connection.IsGone)
                continue;
            if (s.Position >= 0 && s.Position <= context.AppliedIndex)
                s.Connection.OnSynced(s.Token);
            else
                _syncs[kept++] = s;
        }
        _syncs.RemoveRange(kept, _syncs.Count - kept);
    }

    /// <summary>Marks unanswered requests as lost, after the leader, the term or the link has changed.</summary>
    public void RequestAgain()
    {
        foreach (ref var s in CollectionsMarshal.AsSpan(_syncs))
            if (s.Position < 0)
                s.Proposal = 0;
        _hasUnrequested = _syncs.Count > 0;
    }
}

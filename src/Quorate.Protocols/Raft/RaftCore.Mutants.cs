#if MUTANTS
using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>State that some planted bugs need. It exists only in the mutation testing build.</summary>
internal sealed partial class RaftCore
{
    private readonly List<(WriteSpan Span, ulong Term)> _ghosts = [];
    private PeerProgress[] _formerPeers = [];

    /// <summary>
    /// Remembers truncated writes for DurableByIndexNotTicket (raft.md, bug 16), which mistakes their completion for that of a later write
    /// with the same index and term.
    /// </summary>
    private void KeepGhosts(long first)
    {
        if (!Mutants.On(Mutant.DurableByIndexNotTicket))
            return;
        foreach (var w in S.Spans)
            if (w.Last >= first && S.Log.TryTermOf(w.Last, out ulong term))
                _ghosts.Add((w, term));
    }

    private void CompleteGhosts(Ticket upTo)
    {
        for (int i = _ghosts.Count - 1; i >= 0; i--)
        {
            var (span, term) = _ghosts[i];
            if (span.Ticket > upTo)
                continue;
            _ghosts.RemoveAt(i);
            if (!S.Log.Matches(span.Last, term))
                continue;
            while (S.Spans.Count > 0 && S.Spans[0].Last <= span.Last)
                S.Spans.RemoveAt(0);
        }
    }

    /// <summary>Restores the match indexes of an earlier term for MatchKeptAcrossTerms (raft.md, bug 34).</summary>
    private void RememberFormerPeers()
    {
        if (!Mutants.On(Mutant.MatchKeptAcrossTerms))
            return;
        foreach (var former in _formerPeers)
            if (S.Peer(former.Id) is { } p && p.Directory == former.Directory)
            {
                p.Match = Math.Min(former.Match, S.Log.Last);
                p.Next = Math.Max(p.Next, p.Match + 1);
            }
    }
}
#endif

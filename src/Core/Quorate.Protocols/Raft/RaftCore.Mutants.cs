#if MUTANTS
using Quorate.Protocols.Leading;
#endif

namespace Quorate.Protocols.Raft;

/// <summary>
/// Implements the planted bugs that need state. Without -p:Mutants=true, the methods have no body and the compiler removes their calls.
/// </summary>
internal sealed partial class RaftCore
{
    partial void KeepTruncatedWritesForMutant(long first);

    partial void CompleteTruncatedWritesForMutant(Ticket upTo);

    partial void KeepPeersForMutant();

    partial void RestorePeersForMutant();

#if MUTANTS
    private readonly List<(WriteSpan Span, ulong Term)> _truncatedWrites = [];
    private PeerProgress[] _formerPeers = [];

    /// <summary>
    /// Remembers truncated writes for DurableByIndexNotTicket (raft.md, bug 16), which mistakes their completion for that of a later write
    /// with the same index and term.
    /// </summary>
    partial void KeepTruncatedWritesForMutant(long first)
    {
        if (!Mutants.On(Mutant.DurableByIndexNotTicket))
            return;
        foreach (var w in S.Spans)
            if (w.Last >= first && S.Log.TryTermOf(w.Last, out ulong term))
                _truncatedWrites.Add((w, term));
    }

    partial void CompleteTruncatedWritesForMutant(Ticket upTo)
    {
        for (int i = _truncatedWrites.Count - 1; i >= 0; i--)
        {
            var (span, term) = _truncatedWrites[i];
            if (span.Ticket > upTo)
                continue;
            _truncatedWrites.RemoveAt(i);
            if (!S.Log.Matches(span.Last, term))
                continue;
            while (S.Spans.Count > 0 && S.Spans[0].Last <= span.Last)
                S.Spans.RemoveAt(0);
        }
    }

    partial void KeepPeersForMutant() => _formerPeers = S.Peers;

    /// <summary>Restores the match indexes of an earlier term for MatchKeptAcrossTerms (raft.md, bug 34).</summary>
    partial void RestorePeersForMutant()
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
#endif
}

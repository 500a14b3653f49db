using Quorate.Runtime.Membership;
using Quorate.Storage;

namespace Quorate.Runtime.Registers;

/// <summary>
/// Remembers with which processes a member of a register group last voted while a voter was absent. If two members have voted with
/// processes that descend from different copies of one directory, they have different histories (history.md §8).
/// </summary>
internal sealed class VotingPartners(Member member, int record)
{
    private readonly SortedList<byte, Partner> _partners = Read(member.Store.History.RecordOf(record));

    /// <summary>The first facts of each peer's process. Only those list its earlier starts.</summary>
    private readonly SortedList<byte, PeerFact> _starts = [];

    private sealed record Partner(ulong Directory, PeerFact Start);

    /// <summary>Gets the newest known state of each partner's process.</summary>
    public SeenDirectory[] States => [.. _partners.Select(p => StateOf(new ReplicaId(p.Key), p.Value))];

    public void OnFacts(ReplicaId peer, in PeerFact fact)
    {
        if (!_starts.TryGetValue(peer.Value, out var known) || known.ProcessNonce != fact.ProcessNonce)
            _starts[peer.Value] = fact;
    }

    /// <summary>Records the partners of a vote, and forgets replaced directories. Returns whether anything has changed.</summary>
    public bool Update(ClusterConfiguration configuration, bool hasVoted)
    {
        bool hasChanged = false;
        for (int i = _partners.Count - 1; i >= 0; i--)
        {
            var id = new ReplicaId(_partners.Keys[i]);
            if (member.Store.Identity.Seen.Of(id)?.Directory == _partners.Values[i].Directory)
                continue;
            _partners.RemoveAt(i);
            hasChanged = true;
        }
        foreach (var m in hasVoted && LacksVoter(configuration) ? configuration.Members : [])
            hasChanged |= m.Voter && TryAdd(m);
        if (hasChanged)
            Save();
        return hasChanged;
    }

    /// <summary>Determines whether a state that another member has seen is no predecessor of this member's partner.</summary>
    public bool Contradicts(in SeenDirectory other) =>
        _partners.TryGetValue(other.Member.Value, out var own)
        && own.Directory == other.Directory
        && own.Start.ProcessNonce != other.Incarnation
        && own.Start.Directory.Run >= other.Run // otherwise the other member decides
        && StaleDirectoryDetector.IsBehind(own.Start, other, knownMapped: 0);

    private static SortedList<byte, Partner> Read(ReadOnlySpan<byte> saved)
    {
        var partners = new SortedList<byte, Partner>();
        for (var r = new ByteReader(saved); r.Ok && !r.AtEnd; )
        {
            var (id, directory, nonce) = (r.Byte(), r.UInt64(), r.UInt64());
            var start = new PeerFact(nonce, "", 0, Directory: new DirectoryFact(r.UInt64(), r.UInt64(), r.UInt64(), true, false))
            {
                EarlierStarts = RecentStarts.Read(ref r),
                StartPositions = StartPosition.Read(ref r),
            };
            partners[id] = new Partner(directory, start);
        }
        return partners;
    }

    private void Save()
    {
        var w = new ByteWriter(256);
        foreach (var (id, (directory, start)) in _partners)
        {
            w.Byte(id);
            w.UInt64(directory);
            w.UInt64(start.ProcessNonce);
            w.UInt64(start.Directory.Run);
            w.UInt64(start.Directory.WrittenAtStart);
            w.UInt64(start.Directory.Written);
            RecentStarts.Write(w, start.EarlierStarts);
            StartPosition.Write(w, start.StartPositions);
        }
        member.Store.History.SetRecord(record, w.Written.ToArray());
        member.Store.History.SaveAndSync();
    }

    private bool LacksVoter(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (m.Voter && m.Id != member.Options.Self && !member.Mesh.IsUpBothWays(m.Id))
                return true;
        return false;
    }

    private bool TryAdd(ConfiguredMember voter)
    {
        bool takesPart =
            member.DirectoryOf(voter.Id) == voter.Directory
            && member.Facts.Of(voter.Id) is { IsDuplicate: false, Directory.Begun: true }
            && !member.RunsOnOlderCopy(voter.Id);
        if (!takesPart || !_starts.TryGetValue(voter.Id.Value, out var start))
            return false;
        if (_partners.TryGetValue(voter.Id.Value, out var known) && known.Start.ProcessNonce == start.ProcessNonce)
            return false;
        _partners[voter.Id.Value] = new Partner(voter.Directory, start);
        return true;
    }

    private SeenDirectory StateOf(ReplicaId id, Partner partner) =>
        member.Store.Identity.Seen.Of(id) is { } seen && seen.Incarnation == partner.Start.ProcessNonce
            ? seen
            : new(id, partner.Directory, partner.Start.Directory.Run, partner.Start.ProcessNonce, partner.Start.Directory.Written);
}

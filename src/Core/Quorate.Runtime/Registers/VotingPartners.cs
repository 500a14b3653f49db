using Quorate.Runtime.Membership;
using Quorate.Storage;

namespace Quorate.Runtime.Registers;

/// <summary>
/// Remembers with which processes a member of a register group last voted while a voter was absent. If two members have voted with
/// processes that descend from different copies of one directory, they have different histories (history.md §8).
/// </summary>
internal sealed class VotingPartners(PeerView peers, PeerDirectories directories, MemberStore store, int record)
{
    /// <summary>The number of directories that are remembered. Replaced ones stay, because a copy of them can return.</summary>
    private const int MaxPartners = 2 * Limits.MaxVoters;

    /// <summary>The shortest interval between two saves of a new journal position.</summary>
    private const long SaveMicros = 100_000;

    private readonly List<Partner> _partners = Read(store.History.RecordOf(record));

    /// <summary>The first facts of each peer's process. Only those list its earlier starts.</summary>
    private readonly SortedList<byte, PeerFact> _starts = [];
    private long _nextSave;
    private bool _hasNewPositions;

    /// <param name="State">The newest state that the process is known to have reached.</param>
    private readonly record struct Partner(SeenDirectory State, PeerFact Start);

    public SeenDirectory[] States => [.. _partners.Select(static p => p.State)];

    public void OnFacts(ReplicaId peer, in PeerFact fact)
    {
        if (!_starts.TryGetValue(peer.Value, out var known) || known.ProcessNonce != fact.ProcessNonce)
            _starts[peer.Value] = fact;
    }

    /// <summary>Records the partners of a vote, and follows their journals. Returns whether there is a new partner.</summary>
    public bool Update(Instant now, ClusterConfiguration configuration, bool hasVoted)
    {
        bool hasChanged = false;
        bool lacksVoter = LacksVoter(configuration);
        foreach (var m in hasVoted && lacksVoter ? configuration.Members : [])
            hasChanged |= m.Voter && TryAdd(m);
        for (int i = 0; lacksVoter && i < _partners.Count; i++)
            FollowJournal(i);
        if (hasChanged || (_hasNewPositions && now.Micros >= _nextSave))
            Save(now, isDurable: hasChanged);
        return hasChanged;
    }

    /// <summary>Determines whether a state that another member has seen is no predecessor of this member's partner.</summary>
    public bool Contradicts(in SeenDirectory other) =>
        IndexOf(other.Directory) is >= 0 and var i
        && _partners[i].State.Incarnation != other.Incarnation
        && _partners[i].State.Run >= other.Run // otherwise the other member decides
        && PeerDirectories.IsBehind(_partners[i].Start, other, knownMapped: 0);

    /// <summary>Forgets a directory whose conflict the operator has resolved.</summary>
    public void Forget(Instant now, ulong directory)
    {
        _partners.RemoveAt(IndexOf(directory));
        Save(now, isDurable: true);
    }

    private static List<Partner> Read(ReadOnlySpan<byte> saved)
    {
        List<Partner> partners = [];
        for (var r = new ByteReader(saved); r.Ok && !r.AtEnd; )
        {
            var state = SeenDirectory.Read(ref r);
            var start = new PeerFact(state.Incarnation, "", 0, Directory: new DirectoryFact(state.Run, r.UInt64(), 0, true, false))
            {
                EarlierStarts = RecentStarts.Read(ref r),
                StartPositions = StartPosition.Read(ref r),
            };
            partners.Add(new Partner(state, start));
        }
        return partners;
    }

    private void Save(Instant now, bool isDurable)
    {
        var w = new ByteWriter(256);
        foreach (var (state, start) in _partners)
        {
            state.Write(w);
            w.UInt64(start.Directory.WrittenAtStart);
            RecentStarts.Write(w, start.EarlierStarts);
            StartPosition.Write(w, start.StartPositions);
        }
        store.History.SetRecord(record, w.Written.ToArray());
        store.History.Save();
        if (isDurable)
            store.History.Sync();
        (_hasNewPositions, _nextSave) = (false, now.Micros + SaveMicros);
    }

    private int IndexOf(ulong directory)
    {
        for (int i = 0; i < _partners.Count; i++)
            if (_partners[i].State.Directory == directory)
                return i;
        return -1;
    }

    private bool LacksVoter(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (m.Voter && peers.DirectoryOf(m.Id) != m.Directory)
                return true;
        return false;
    }

    private bool TryAdd(ConfiguredMember voter)
    {
        bool takesPart =
            peers.DirectoryOf(voter.Id) == voter.Directory
            && peers.FactOf(voter.Id) is { IsDuplicate: false, Directory.Begun: true }
            && !peers.RunsOnOlderCopy(voter.Id);
        if (!takesPart || !_starts.TryGetValue(voter.Id.Value, out var start))
            return false;
        int known = IndexOf(voter.Directory);
        if (known >= 0 && _partners[known].State.Incarnation == start.ProcessNonce)
            return false;
        if (known >= 0 || _partners.Count == MaxPartners)
            _partners.RemoveAt(Math.Max(known, 0));
        _partners.Add(
            new(new SeenDirectory(voter.Id, voter.Directory, start.Directory.Run, start.ProcessNonce, start.Directory.Written), start)
        );
        return true;
    }

    private void FollowJournal(int index)
    {
        var state = _partners[index].State;
        ulong written = directories.WrittenBy(state.Member, state.Incarnation);
        if (written <= state.Written)
            return;
        _partners[index] = _partners[index] with { State = state with { Written = written } };
        _hasNewPositions = true;
    }
}

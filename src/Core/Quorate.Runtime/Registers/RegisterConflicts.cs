using Quorate.Runtime.Membership;
using Quorate.Storage;
using Quorate.Transport;

namespace Quorate.Runtime.Registers;

/// <summary>
/// Detects that an older copy has voted in a register group, which has no log to compare (history.md §8). A member records the voters that
/// had not yet checked its directory when it voted. If one of them later recognizes a copy, two quorums may have decided different values.
/// <see cref="VotingPartners"/> finds such a copy while it is down.
/// </summary>
internal sealed class RegisterConflicts(
    PeerView peers,
    Mesh mesh,
    PeerFacts facts,
    DirectoryChecks directories,
    MemberStore store,
    IEventLog eventLog
)
{
    // The keys of the records in the file "history".
    private const int UninformedRecord = 0;
    private const int PartnersRecord = 1;

    private readonly List<byte> _uninformed = [.. store.History.RecordOf(UninformedRecord)];
    private readonly VotingPartners _partners = new(peers, directories.Peers, store, PartnersRecord);
    private RegisterFacts? _announced;
    private long _records = -1;
    private long _linkChanges;
    private bool _hasVoted;

    /// <summary>Gets a member that has voted on an older copy, according to this member or a linked one, or no member.</summary>
    public ReplicaId Copy { get; private set; }

    /// <summary>Gets the conflict and its remedy, or nothing.</summary>
    public string[] Messages => Copy.IsNone ? [] : [new RegisterAdvice(peers, store, Copy).Conflict];

    /// <summary>Gets a value indicating whether this member has voted on an older copy, or cannot rule that out.</summary>
    private bool IsOwn => directories.Own.IsStale && store.History.Witnesses.AsSpan().ContainsAny([.. _uninformed]);

    /// <inheritdoc cref="RegisterFacts.IsBehindCopy"/>
    private bool IsBehindCopy(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (directories.Own.IsRejectedBy(m.Id) && peers.RunsOnOlderCopy(m.Id))
                return true;
        return false;
    }

    public void OnFacts(ReplicaId peer, in PeerFact fact) => _partners.OnFacts(peer, fact);

    /// <param name="configuration">The group's members.</param>
    /// <param name="records">The number of durable records, or -1 until they are loaded.</param>
    public void Poll(Instant now, ClusterConfiguration configuration, long records)
    {
        bool hasVoted = _records >= 0 && records > _records && directories.Own.IsAcceptedByQuorum(configuration);
        _records = records;
        _hasVoted |= hasVoted;
        UpdateUninformed(configuration, hasVoted);
        bool hasNews = _partners.Update(now, configuration, hasVoted) || _linkChanges != mesh.LinkChanges;
        _linkChanges = mesh.LinkChanges;
        var found = IsOwn ? peers.Self : FindContradiction(now, configuration);
        bool isBehindCopy = IsBehindCopy(configuration);
        bool isAnnounced =
            ReferenceEquals(_announced?.Configuration, configuration)
            && (_announced!.Copy, _announced.IsBehindCopy) == (found, isBehindCopy);
        if (hasNews || !isAnnounced)
            facts.Announce(_announced = new RegisterFacts(configuration, found, isBehindCopy, _partners.States));
        var copy = found.IsNone ? FindReported(configuration) : found;
        if (copy == Copy)
            return;
        Copy = copy;
        eventLog.Log(LogEvent.HistoryConflict, copy.IsNone ? Severity.Info : Severity.Error, RegisterAdvice.LogLine(copy));
    }

    private void UpdateUninformed(ClusterConfiguration configuration, bool hasVoted)
    {
        bool hasChanged = false;
        foreach (var m in configuration.Members)
        {
            if (directories.Own.IsAcceptedBy(m.Id))
                hasChanged |= _uninformed.Remove(m.Id.Value);
            else if (hasVoted)
                hasChanged |= TryAdd(m.Id.Value);
        }
        foreach (byte witness in _hasVoted ? store.History.Witnesses : [])
            if (configuration.Find(new ReplicaId(witness)) is null) // it has joined after the copy was taken
                hasChanged |= TryAdd(witness);
        if (!hasChanged)
            return;
        store.History.SetRecord(UninformedRecord, [.. _uninformed]);
        store.History.SaveAndSync();
    }

    private bool TryAdd(byte id)
    {
        if (_uninformed.Contains(id))
            return false;
        _uninformed.Add(id);
        return true;
    }

    private ReplicaId FindContradiction(Instant now, ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
        foreach (var state in FactsOf(m.Id)?.Partners ?? [])
        {
            if (!_partners.Contradicts(state))
                continue;
            if (!IsResolved(state, configuration, FactsOf(m.Id)!.Configuration))
                return state.Member;
            _partners.Forget(now, state.Directory);
            _announced = null;
        }
        return ReplicaId.None;
    }

    /// <summary>Determines whether the copied member has been emptied since the two sides met, or belongs to neither of them.</summary>
    private bool IsResolved(in SeenDirectory copied, ClusterConfiguration own, ClusterConfiguration other)
    {
        var id = copied.Member;
        ulong present = peers.DirectoryOf(id);
        bool isEmptied = present != 0 && present != copied.Directory && !own.Names(id, present) && !other.Names(id, present);
        return isEmptied || (own.Find(id) ?? other.Find(id)) is null;
    }

    private ReplicaId FindReported(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (FactsOf(m.Id) is { Copy: { IsNone: false } copy })
                return copy;
        return ReplicaId.None;
    }

    private RegisterFacts? FactsOf(ReplicaId peer) => mesh.IsUp(peer) ? peers.FactOf(peer)?.Registers : null;
}

using Quorate.Runtime.Health;

namespace Quorate.Runtime.Registers;

/// <summary>
/// Detects that an older copy has voted in a register group, which has no log to compare (history.md §8). A member records the voters that
/// had not yet checked its directory when it voted. If one of them later recognizes a copy, two quorums may have decided different values.
/// </summary>
internal sealed class RegisterConflicts(Member member)
{
    private const int RootPartition = 0;

    private readonly List<byte> _uninformed = [.. member.Store.History.RecordOf(RootPartition)];
    private long _records = -1;
    private bool _hasVoted;
    private bool _isAnnounced;

    /// <summary>Gets a value indicating whether this member has voted on an older copy, or cannot rule that out.</summary>
    public bool IsOwn => member.HasOlderCopy && member.Store.History.Witnesses.AsSpan().ContainsAny([.. _uninformed]);

    /// <summary>Gets this member or a linked one that has voted on an older copy, or no member.</summary>
    public ReplicaId Copy { get; private set; }

    /// <summary>Gets the conflict and its remedy, or nothing.</summary>
    public string[] Messages =>
        Copy.IsNone
            ? []
            :
            [
                $"history conflict: {ListFormat.Members([Copy])} may have voted on an older copy of its data directory, so two quorums "
                    + "may have acknowledged different values for a register. All members have stopped serving. To repair this, stop the "
                    + $"applications that rely on the registers. Then stop {ListFormat.Members([Copy])}, move its data directory away, "
                    + "and start it with an empty one. Each register keeps one of its values, so check them afterward",
            ];

    /// <param name="configuration">The group's members.</param>
    /// <param name="records">The number of durable records, or -1 until they are loaded.</param>
    public void Poll(ClusterConfiguration configuration, long records)
    {
        bool hasVoted = _records >= 0 && records > _records && member.StaleDirectories.IsAcceptedByQuorum(configuration);
        _records = records;
        _hasVoted |= hasVoted;
        UpdateUninformed(configuration, hasVoted);
        if (IsOwn != _isAnnounced)
            member.Facts.AnnounceConflict(_isAnnounced = IsOwn);
        var copy = IsOwn ? member.Options.Self : FindCopy(configuration);
        if (copy == Copy)
            return;
        Copy = copy;
        member.Notes.Log(LogEvent.HistoryConflict, copy.IsNone ? 1 : 3, Messages is [var text] ? text : "the history conflict has ended");
    }

    private void UpdateUninformed(ClusterConfiguration configuration, bool hasVoted)
    {
        bool hasChanged = false;
        foreach (var m in configuration.Members)
        {
            if (member.StaleDirectories.IsAcceptedBy(m.Id))
                hasChanged |= _uninformed.Remove(m.Id.Value);
            else if (hasVoted)
                hasChanged |= TryAdd(m.Id.Value);
        }
        foreach (byte witness in _hasVoted ? member.Store.History.Witnesses : [])
            if (configuration.Find(new ReplicaId(witness)) is null) // it has joined after the copy was taken
                hasChanged |= TryAdd(witness);
        if (!hasChanged)
            return;
        member.Store.History.SetRecord(RootPartition, [.. _uninformed]);
        member.Store.History.SaveAndSync();
    }

    private bool TryAdd(byte id)
    {
        if (_uninformed.Contains(id))
            return false;
        _uninformed.Add(id);
        return true;
    }

    private ReplicaId FindCopy(ClusterConfiguration configuration)
    {
        foreach (var m in configuration.Members)
            if (member.Mesh.IsUp(m.Id) && member.Facts.Of(m.Id) is { HasConflict: true })
                return m.Id;
        return ReplicaId.None;
    }
}

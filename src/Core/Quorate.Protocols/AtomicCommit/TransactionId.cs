namespace Quorate.Protocols.AtomicCommit;

/// <summary>
/// Identifies a transaction by its coordinator, the coordinator's run, and a number within that run. IDs are never reused and a transaction
/// of an earlier run is never decided again, so a coordinator can report an unknown transaction as aborted (presumed abort).
/// </summary>
internal readonly record struct TransactionId(ReplicaId Coordinator, ulong Run, ulong Number) : IComparable<TransactionId>
{
    public const int Bytes = 17;

    public int CompareTo(TransactionId other)
    {
        int order = Coordinator.CompareTo(other.Coordinator);
        if (order == 0)
            order = Run.CompareTo(other.Run);
        return order == 0 ? Number.CompareTo(other.Number) : order;
    }

    public void Write(ByteWriter into)
    {
        into.Byte(Coordinator.Value);
        into.UInt64(Run);
        into.UInt64(Number);
    }

    public static TransactionId Read(ref ByteReader r) => new(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64());

    public void AddTo(ref Fingerprint print)
    {
        print.Add((ulong)Coordinator.Value);
        print.Add(Run);
        print.Add(Number);
    }

    public override string ToString() => $"{Coordinator}/{Run}/{Number}";
}

/// <summary>A host's request that the coordinator commit a transaction at the given participants.</summary>
internal sealed record CommitRequest(TransactionId Id, ReplicaId[] Participants)
{
    /// <summary>Returns the reason that this member cannot coordinate the transaction, or null if it can.</summary>
    public string? Validate(ReplicaId self, ClusterConfiguration configuration)
    {
        if (Id.Coordinator != self)
            return $"{Id} is coordinated by {Id.Coordinator}";
        foreach (var p in Participants)
            if (configuration.Find(p) is null)
                return $"{p} is not a member";
        return null;
    }

    public Payload Encode()
    {
        var w = new ByteWriter(TransactionId.Bytes + 4 + Participants.Length);
        Id.Write(w);
        MemberList.Write(w, Participants);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a request, or returns null if it is malformed.</summary>
    public static CommitRequest? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        var request = new CommitRequest(TransactionId.Read(ref r), MemberList.Read(ref r));
        return r.Ok && r.AtEnd ? request : null;
    }
}

/// <summary>Encodes a list of member IDs.</summary>
internal static class MemberList
{
    public static void Write(ByteWriter into, ReadOnlySpan<ReplicaId> members)
    {
        into.Int32(members.Length);
        foreach (var member in members)
            into.Byte(member.Value);
    }

    public static ReplicaId[] Read(ref ByteReader r)
    {
        var members = new ReplicaId[r.Count(1)];
        for (int i = 0; i < members.Length; i++)
            members[i] = new ReplicaId(r.Byte());
        return members;
    }
}

using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Encodes the records of a replica's local log, where the newest record for a key wins. The length-prefixed UTF-8 key comes first so that
/// the host can compact without parsing the rest. A record with only a key erases the register. The empty key holds the replica's ages
/// (CAS §3.1).
/// </summary>
internal static class RegisterRecord
{
    /// <summary>The key of the <see cref="RegisterAges"/> record.</summary>
    public const string OwnKey = "";

    public static Payload Of(string key, in Acceptor acceptor)
    {
        var w = new ByteWriter(48 + key.Length + acceptor.Value.Length);
        w.Text(key);
        acceptor.Write(w);
        return Payload.Of(w.Written.ToArray());
    }

    public static Payload Erased(string key)
    {
        var w = new ByteWriter(4 + key.Length);
        w.Text(key);
        return Payload.Of(w.Written.ToArray());
    }

    public static Payload Of(RegisterAges ages)
    {
        var w = new ByteWriter(64);
        w.Text(OwnKey);
        ages.Write(w);
        return Payload.Of(w.Written.ToArray());
    }

    /// <summary>Decodes a record and returns its key. For an erasure, both out parameters are null.</summary>
    public static string Read(in Payload record, out Acceptor? acceptor, out RegisterAges? ages)
    {
        var r = new ByteReader(record.Span);
        string key = r.Text();
        acceptor = null;
        ages = null;
        if (key.Length == 0)
            ages = RegisterAges.Read(ref r);
        else if (!r.AtEnd)
            acceptor = Acceptor.Read(ref r);
        Invariant.That(r.Ok && r.AtEnd, "RecordsReadable", $"the stored record of '{key}' is not a CASPaxos record");
        return key;
    }
}

/// <summary>
/// The immutable fencing state left by garbage collection (CAS §3.1): this replica's age, its ballot floor, and the minimum age accepted
/// from each proposer. Ages restart at 0 in each epoch, because ballots of earlier epochs are rejected anyway.
/// </summary>
/// <param name="Epoch">The epoch's number.</param>
/// <param name="Age">This replica's age, which increases with each collection and is sent in every Prepare and Accept.</param>
/// <param name="Floor">The round that every new local ballot must exceed, including for registers without a record.</param>
/// <param name="Min">The minimum age accepted from each proposer, sorted by ID.</param>
internal sealed record RegisterAges(long Epoch, long Age, long Floor, (ReplicaId Id, long Age)[] Min)
{
    public static RegisterAges None { get; } = new(0, 0, 0, []);

    public long MinOf(ReplicaId id)
    {
        foreach (var l in Min)
            if (l.Id == id)
                return l.Age;
        return 0;
    }

    /// <summary>Returns a copy with the given minimum ages. No minimum is ever lowered.</summary>
    public RegisterAges WithLeast(IReadOnlyList<(ReplicaId Id, long Age)> ages)
    {
        var all = new SortedDictionary<ReplicaId, long>();
        foreach (var (id, age) in Min)
            all[id] = age;
        foreach (var (id, age) in ages)
            all[id] = Math.Max(age, all.GetValueOrDefault(id));
        return this with { Min = [.. all.Select(p => (p.Key, p.Value))] };
    }

    public void Write(ByteWriter into)
    {
        into.Int64(Epoch);
        into.Int64(Age);
        into.Int64(Floor);
        into.Int32(Min.Length);
        foreach (var (id, age) in Min)
        {
            into.Byte(id.Value);
            into.Int64(age);
        }
    }

    public static RegisterAges Read(ref ByteReader from)
    {
        long epoch = from.Int64();
        long age = from.Int64();
        long floor = from.Int64();
        var min = new (ReplicaId, long)[from.Count(9)];
        for (int i = 0; i < min.Length; i++)
            min[i] = (new ReplicaId(from.Byte()), from.Int64());
        return new RegisterAges(epoch, age, floor, min);
    }
}

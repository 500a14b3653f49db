namespace Quorate.Protocols.Pbft;

/// <summary>
/// The body of an <see cref="EnvelopeKind.Approval"/> envelope, after its run and number: the configuration with which the signer agrees to
/// replace a given electorate.
/// </summary>
internal sealed class Approval(uint number, ClusterConfiguration wanted)
{
    private const int NamesBytes = 16;

    /// <summary>Of the electorate that is to be followed: an approval of an earlier one is void.</summary>
    public uint Number { get; } = number;
    public ClusterConfiguration Wanted { get; } = wanted;

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.UInt32(Number);
        w.Bytes(Wanted.Encode());
        return w.Written.ToArray();
    }

    /// <summary>Null when the envelope's body is none.</summary>
    public static Approval? Read(ReadOnlySpan<byte> body)
    {
        if (body.Length < NamesBytes + 4) return null;
        var r = new ByteReader(body[NamesBytes..]);
        uint number = r.UInt32();
        return ClusterConfiguration.Decode(body[(NamesBytes + 4)..]) is { } wanted ? new Approval(number, wanted) : null;
    }
}

/// <summary>The result of applying an approval.</summary>
internal enum ApprovalOutcome : byte
{
    /// <summary>Not a voter's, of another number, or no single step from what rules.</summary>
    Void,

    /// <summary>It counts; more are needed.</summary>
    Counted,

    /// <summary>f + 1 voters want the same: it will be in force behind <see cref="Electorate.Above"/> of the latest electorate.</summary>
    Scheduled,
}

/// <summary>
/// The part of the replicated state that determines the voters (pbft.md §17 H7). It receives approvals in order and is included in every
/// snapshot and checkpoint. A change needs f + 1 approvals, so at least one comes from a correct member.
/// </summary>
internal sealed class MembershipTable(Membership membership, int checkpointEvery, int window)
{
    private readonly List<(ulong Directory, Digest Wanted)> _approvals = [];

    public Membership Membership { get; private set; } = membership;

    public ApprovalOutcome Apply(long slot, ulong origin, Approval approval)
    {
        var latest = Membership.Latest;
        if (slot <= latest.Above || approval.Number != latest.Number) return ApprovalOutcome.Void; // one change at a time
        if (!Array.Exists(latest.Voters, v => v.Directory == origin) || !IsOneStep(latest.Configuration, approval.Wanted)) return ApprovalOutcome.Void;
        var wanted = Digest.Of(approval.Wanted.Encode());
        _approvals.RemoveAll(a => a.Directory == origin);
        _approvals.Add((origin, wanted));
        if (_approvals.Count(a => a.Wanted == wanted) < latest.WeakQuorum) return ApprovalOutcome.Counted;
        _approvals.Clear();
        Membership = Membership.With(new Electorate(latest.Number + 1, Boundary(slot), approval.Wanted));
        return ApprovalOutcome.Scheduled;
    }

    /// <summary>The first checkpoint at or after s + L: whoever may vote on a slot above it has executed s.</summary>
    private long Boundary(long slot)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftChangeAtNextCheckpoint)) return (slot + checkpointEvery) / checkpointEvery * checkpointEvery;
#endif
        return (slot + window + checkpointEvery - 1) / checkpointEvery * checkpointEvery;
    }

    /// <summary>One voter more, one fewer, or one with another directory.</summary>
    private static bool IsOneStep(ClusterConfiguration from, ClusterConfiguration to)
    {
        if (to.VoterCount is 0 or > Limits.MaxVoters || to.Outgoing.Length > 0) return false;
        int changed = 0;
        foreach (var m in to.Members)
            if (m.Voter && !from.IsVoter(m.Id, m.Directory)) changed++;
        foreach (var m in from.Members)
            if (m.Voter && to.Find(m.Id) is not { Voter: true }) changed++;
        return changed == 1;
    }

    public void Write(ByteWriter w)
    {
        Membership.Write(w);
        w.Int32(_approvals.Count);
        foreach (var (directory, wanted) in _approvals)
        {
            w.UInt64(directory);
            wanted.Write(w);
        }
    }

    public static MembershipTable? Read(ref ByteReader r, int checkpointEvery, int window)
    {
        if (Membership.Read(ref r) is not { } membership) return null;
        var table = new MembershipTable(membership, checkpointEvery, window);
        int count = r.Count(8 + Digest.Bytes);
        for (int i = 0; i < count; i++) table._approvals.Add((r.UInt64(), Digest.Read(ref r)));
        return r.Ok ? table : null;
    }
}

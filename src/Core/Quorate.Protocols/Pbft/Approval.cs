namespace Quorate.Protocols.Pbft;

/// <summary>
/// The body of an <see cref="EnvelopeKind.Approval"/> envelope, after its run and number: the configuration with which the signer agrees to
/// replace a given electorate.
/// </summary>
internal sealed class Approval(uint number, ClusterConfiguration wanted)
{
    private const int NamesBytes = 16;

    /// <summary>The number of the electorate to replace. An approval of an earlier electorate is void.</summary>
    public uint Number { get; } = number;
    public ClusterConfiguration Wanted { get; } = wanted;

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.UInt32(Number);
        w.Bytes(Wanted.Encode());
        return w.Written.ToArray();
    }

    /// <summary>Decodes an envelope's body, or returns null if it is malformed.</summary>
    public static Approval? Read(ReadOnlySpan<byte> body)
    {
        if (body.Length < NamesBytes + 4)
            return null;
        var r = new ByteReader(body[NamesBytes..]);
        uint number = r.UInt32();
        return ClusterConfiguration.Decode(body[(NamesBytes + 4)..]) is { } wanted ? new Approval(number, wanted) : null;
    }
}

/// <summary>The result of applying an approval.</summary>
internal enum ApprovalOutcome : byte
{
    /// <summary>The approval is not from a voter, names another electorate, is not a single step, or a change is pending.</summary>
    Void,

    /// <summary>The approval was counted, but more are needed.</summary>
    Counted,

    /// <summary>f + 1 voters approved the change. It takes effect after <see cref="Electorate.Above"/> of the latest electorate.</summary>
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
        if (slot <= latest.Above || approval.Number != latest.Number)
            return ApprovalOutcome.Void; // one change at a time
        if (!Array.Exists(latest.Voters, v => v.Directory == origin) || !IsOneStep(latest.Configuration, approval.Wanted))
            return ApprovalOutcome.Void;
        var wanted = Digest.Of(approval.Wanted.Encode());
        _approvals.RemoveAll(a => a.Directory == origin);
        _approvals.Add((origin, wanted));
        if (_approvals.Count(a => a.Wanted == wanted) < latest.WeakQuorum)
            return ApprovalOutcome.Counted;
        _approvals.Clear();
        Membership = Membership.With(new Electorate(latest.Number + 1, Boundary(slot), approval.Wanted));
        return ApprovalOutcome.Scheduled;
    }

    /// <summary>Returns the first checkpoint at or after s + L. Any replica that may vote on a later slot has executed s.</summary>
    private long Boundary(long slot)
    {
        long boundary = (slot + window + checkpointEvery - 1) / checkpointEvery * checkpointEvery;
        Mutants.Swap(Mutant.PbftChangeAtNextCheckpoint, ref boundary, (slot + checkpointEvery) / checkpointEvery * checkpointEvery);
        return boundary;
    }

    /// <summary>Returns whether the change adds one voter, removes one, or replaces the directory of one.</summary>
    private static bool IsOneStep(ClusterConfiguration from, ClusterConfiguration to)
    {
        if (to.VoterCount is 0 or > Limits.MaxVoters || to.Outgoing.Length > 0)
            return false;
        int changed = 0;
        foreach (var m in to.Members)
            if (m.Voter && !from.IsVoter(m.Id, m.Directory))
                changed++;
        foreach (var m in from.Members)
            if (m.Voter && to.Find(m.Id) is not { Voter: true })
                changed++;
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
        if (Membership.Read(ref r) is not { } membership)
            return null;
        var table = new MembershipTable(membership, checkpointEvery, window);
        int count = r.Count(8 + Digest.Bytes);
        for (int i = 0; i < count; i++)
            table._approvals.Add((r.UInt64(), Digest.Read(ref r)));
        return r.Ok ? table : null;
    }
}

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// An immutable, numbered group configuration (the term is from VRR §7). Epoch 0 is the bootstrap configuration. Every ballot belongs to
/// one epoch, and each epoch decides its successor in a reserved register (caspaxos.md, rule 12).
/// </summary>
internal sealed record Epoch(long Number, ClusterConfiguration Configuration)
{
    /// <summary>The register that holds the newest epoch. No user's key begins with NUL (<see cref="RegisterChange.Decode"/>).</summary>
    public const string Key = "\0epoch";

    private const byte Format = 1;

    /// <summary>
    /// Returns an error if a configuration cannot follow this one, and otherwise null. Majorities of adjacent epochs must intersect
    /// (QuorumsMeet), so at most one voter, a (member, directory) pair, may differ.
    /// </summary>
    public string? ValidateSuccessor(ClusterConfiguration next)
    {
        if (next.Outgoing.Length > 0 || next.Rule != default || next.Members.Any(m => m.Weight != 1))
            return "registers support only unweighted majority quorums";
        if (next.VoterCount == 0)
            return "the last voter cannot be removed";
        if (next.Members.Length > Limits.MaxVoters)
            return "the configuration exceeds the maximum number of voters";
        int others = 0;
        foreach (var m in Configuration.Members)
        {
            if (!m.Voter || next.IsVoter(m.Id, m.Directory))
                continue;
            // A demoted voter would discard its promises while keeping its identity.
            if (next.Names(m.Id, m.Directory))
                return "a voter cannot be demoted: remove it or give it a new data directory";
            others++;
        }
        foreach (var m in next.Members)
            if (m.Voter && !Configuration.IsVoter(m.Id, m.Directory))
                others++;
        return others > 1 ? "only one voter can change at a time" : null;
    }

    /// <summary>Whether a member has a directory but is still catching up and does not vote.</summary>
    public bool HasJoiningMember
    {
        get
        {
            foreach (var m in Configuration.Members)
                if (m is { Voter: false, Directory: not 0 })
                    return true;
            return false;
        }
    }

    public Payload Encode()
    {
        var w = new ByteWriter(256);
        Write(w);
        return Payload.Of(w.Written.ToArray());
    }

    public void Write(ByteWriter into)
    {
        into.Byte(Format);
        into.Int64(Number);
        into.Sized(Configuration.Encode());
    }

    /// <summary>Decodes an epoch. If it is malformed, fails the reader and returns null.</summary>
    public static Epoch? Read(ref ByteReader from)
    {
        byte format = from.Byte();
        long number = from.Int64();
        var configuration = ClusterConfiguration.Decode(from.Sized());
        if (from.Ok && format == Format && number >= 0 && configuration is not null)
            return new Epoch(number, configuration);
        from.Fail();
        return null;
    }

    /// <summary>Returns the epoch in the reserved register, or null if it is empty and the bootstrap configuration applies.</summary>
    public static Epoch? Of(RegisterState state)
    {
        if (!state.Live)
            return null;
        var r = new ByteReader(state.Value.Span);
        var epoch = Read(ref r);
        Invariant.That(epoch is not null && r.AtEnd, "StatesReadable", "the reserved register does not contain an epoch");
        return epoch;
    }
}

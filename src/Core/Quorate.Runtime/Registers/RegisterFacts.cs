using Quorate.Storage;

namespace Quorate.Runtime.Registers;

/// <summary>What a member of a register group announces in place of a history report (history.md §8).</summary>
/// <param name="Configuration">Its configuration, by which an older copy judges whether the others can continue.</param>
/// <param name="Copy">The member that it has found to have voted on an older copy, or none.</param>
/// <param name="IsBehindCopy">Whether even a member that runs on an older copy has seen a newer state of its directory.</param>
/// <param name="Partners">The states of its <see cref="VotingPartners"/>.</param>
internal sealed record RegisterFacts(ClusterConfiguration Configuration, ReplicaId Copy, bool IsBehindCopy, SeenDirectory[] Partners)
{
    public static RegisterFacts? Read(ref ByteReader r)
    {
        var configuration = ClusterConfiguration.Decode(r.Sized());
        var copy = new ReplicaId(r.Byte());
        bool isBehindCopy = r.Bool();
        var partners = new SeenDirectory[r.Count(SeenDirectory.Bytes)];
        for (int i = 0; i < partners.Length; i++)
            partners[i] = SeenDirectory.Read(ref r);
        return configuration is null ? null : new RegisterFacts(configuration, copy, isBehindCopy, partners);
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.Sized(Configuration.Encode());
        w.Byte(Copy.Value);
        w.Bool(IsBehindCopy);
        w.Int32(Partners.Length);
        foreach (var partner in Partners)
            partner.Write(w);
        return w.Written.ToArray();
    }
}

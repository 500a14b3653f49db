using Quorate.Storage;

namespace Quorate.Runtime.Registers;

/// <summary>What a member of a register group announces in place of a history report (history.md §8).</summary>
/// <param name="Configuration">Its configuration, by which an older copy judges whether the others can continue.</param>
/// <param name="Copy">The member that it has found to have voted on an older copy, or none.</param>
/// <param name="Partners">The states of its <see cref="VotingPartners"/>.</param>
internal sealed record RegisterFacts(ClusterConfiguration Configuration, ReplicaId Copy, SeenDirectory[] Partners)
{
    public static RegisterFacts? Read(ref ByteReader r)
    {
        var configuration = ClusterConfiguration.Decode(r.Sized());
        var copy = new ReplicaId(r.Byte());
        var partners = new SeenDirectory[r.Count(SeenDirectories.Bytes)];
        for (int i = 0; i < partners.Length; i++)
            partners[i] = new SeenDirectory(new ReplicaId(r.Byte()), r.UInt64(), r.UInt64(), r.UInt64(), r.UInt64());
        return configuration is null ? null : new RegisterFacts(configuration, copy, partners);
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(256);
        w.Sized(Configuration.Encode());
        w.Byte(Copy.Value);
        w.Int32(Partners.Length);
        foreach (var partner in Partners)
        {
            w.Byte(partner.Member.Value);
            w.UInt64(partner.Directory);
            w.UInt64(partner.Run);
            w.UInt64(partner.Incarnation);
            w.UInt64(partner.Written);
        }
        return w.Written.ToArray();
    }
}

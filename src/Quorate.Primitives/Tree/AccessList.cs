using System.Runtime.InteropServices;

namespace Quorate.Primitives.Tree;

/// <summary>An immutable access control list. Unlike the number of a list, it stays valid after its last znode has changed.</summary>
internal readonly struct AccessList
{
    /// <summary>The size up to which reading all entries is as fast as using an index.</summary>
    private const int MaxUnindexedBytes = 192;

    public AccessList(byte[] bytes)
    {
        Bytes = bytes;
        for (var entries = new AclReader(bytes); entries.Next(); )
            if (entries.Scheme.SequenceEqual("world"u8))
                WorldPerms |= entries.Perms;
        Index = bytes.Length > MaxUnindexedBytes ? new AccessIndex(bytes) : null;
    }

    /// <summary>Gets the entries in the format of <see cref="AclReader"/>.</summary>
    public byte[] Bytes { get; }

    /// <summary>Gets the permissions of world:anyone.</summary>
    public int WorldPerms { get; }

    public AccessIndex? Index { get; }
}

/// <summary>Finds the entries of a long access list that may match an identity.</summary>
internal sealed class AccessIndex
{
    public AccessIndex(ReadOnlySpan<byte> list)
    {
        var entries = new AclReader(list);
        var networks = new Dictionary<IpNetwork, int>();
        var prefixes = new SortedSet<int>();
        Entries = new HashedOffsets(entries.Count);
        for (int offset = entries.Position; entries.Next(); offset = entries.Position)
        {
            if (entries.Scheme.SequenceEqual("ip"u8) && IpNetwork.TryParse(entries.Id, out var network))
            {
                prefixes.Add(network.Bits);
                ref int perms = ref CollectionsMarshal.GetValueRefOrAddDefault(networks, network, out _);
                if ((entries.Perms & ~perms) != 0) // one network has many spellings
                    Entries.Add(network.Hash, offset);
                perms |= entries.Perms;
            }
            else
                Entries.Add(Identities.HashOf(entries.Scheme, entries.Id), offset);
            if (entries.Scheme.SequenceEqual("sasl"u8))
                SaslPerms |= entries.Perms;
        }
        Entries.Sort();
        PrefixLengths = [.. prefixes];
    }

    public HashedOffsets Entries { get; }

    /// <summary>Gets the distinct prefix lengths of the <c>ip</c> entries.</summary>
    public int[] PrefixLengths { get; }

    /// <summary>Gets the permissions of all <c>sasl</c> entries together.</summary>
    public int SaslPerms { get; }

    /// <summary>Gets or sets the last <see cref="IdentitySet"/> that was checked, so that a request checks each list once.</summary>
    public (long Serial, int Perms) LastDecision { get; set; }
}

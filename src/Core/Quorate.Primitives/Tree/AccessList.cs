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
        var prefixes = new List<int>();
        var all = new HashedOffsets(entries.Count);
        for (int offset = entries.Position; entries.Next(); offset = entries.Position)
        {
            bool isNetwork = TryGetNetwork(entries, out var network);
            if (isNetwork && !prefixes.Contains(network.Bits))
                prefixes.Add(network.Bits);
            all.Add(isNetwork ? network.Hash : Identities.HashOf(entries.Scheme, entries.Id), offset);
            if (entries.Scheme.SequenceEqual("sasl"u8))
                SaslPerms |= entries.Perms;
        }
        all.Sort();
        Entries = WithoutRepeatedNetworks(all.Keys, list);
        PrefixLengths = prefixes.ToArray();
    }

    public HashedOffsets Entries { get; }

    /// <summary>Gets the distinct prefix lengths of the <c>ip</c> entries.</summary>
    public int[] PrefixLengths { get; }

    /// <summary>Gets the permissions of all <c>sasl</c> entries together.</summary>
    public int SaslPerms { get; }

    /// <summary>Gets or sets the last <see cref="IdentitySet"/> that was checked, so that a request checks each list once.</summary>
    public (long Serial, int Perms) LastDecision { get; set; }

    private static bool TryGetNetwork(in AclReader entry, out IpNetwork network)
    {
        network = default;
        return entry.Scheme.SequenceEqual("ip"u8) && IpNetwork.TryParse(entry.Id, out network);
    }

    /// <summary>Leaves out entries that add no permission to a network, which can have many spellings. Those have adjacent keys.</summary>
    private static HashedOffsets WithoutRepeatedNetworks(ReadOnlySpan<ulong> keys, ReadOnlySpan<byte> list)
    {
        var kept = new HashedOffsets(keys.Length);
        int perms = 0;
        for (int i = 0; i < keys.Length; i++)
        {
            int offset = HashedOffsets.OffsetOf(keys[i]);
            var entry = AclReader.At(list, offset);
            bool isRepeated =
                i > 0
                && HashedOffsets.HaveSameHash(keys[i - 1], keys[i])
                && AreSameNetwork(AclReader.At(list, HashedOffsets.OffsetOf(keys[i - 1])), entry);
            if (!isRepeated || (entry.Perms & ~perms) != 0)
                kept.Add(keys[i], offset);
            perms = isRepeated ? perms | entry.Perms : entry.Perms;
        }
        return kept;
    }

    private static bool AreSameNetwork(in AclReader first, in AclReader second) =>
        TryGetNetwork(first, out var network) && TryGetNetwork(second, out var other) && network == other;
}

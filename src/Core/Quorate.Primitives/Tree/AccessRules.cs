using System.Text;

namespace Quorate.Primitives.Tree;

/// <summary>The party that vouches for a client's identities.</summary>
internal enum IdentitySource : byte
{
    /// <summary>A trusted member.</summary>
    Trusted,

    /// <summary>A member that may be Byzantine. It can claim any identity except <c>super</c> and that of a direct client.</summary>
    ByzantineMember,

    /// <summary>A direct client, which signed the request with its key.</summary>
    ClientSignature,
}

/// <summary>Validates access control lists (zookeeper.md §2.5).</summary>
internal static class AccessRules
{
    /// <summary>
    /// Normalizes a requested list: drops duplicates and replaces <c>auth</c> with the connection's ids. Returns false (InvalidACL) if the
    /// list is invalid or grows beyond <paramref name="maxBytes"/>.
    /// </summary>
    public static bool Normalize(
        ReadOnlySpan<byte> requested,
        ReadOnlySpan<byte> identities,
        IdentitySource source,
        TreeOptions options,
        int maxBytes,
        ByteWriter into,
        HashedOffsets scratch
    )
    {
        var list = new AclReader(requested);
        if (list.Count is 0 or > TreeRequests.MaxAclEntries)
            return false;
        int start = into.Length;
        int count = 0;
        into.Int32(0);
        var index = list.Count > 1 ? IndexOf(requested, scratch) : null;
        for (int offset = list.Position; list.Next(); offset = list.Position)
        {
            if (into.Length - start > maxBytes)
                return false;
            if (index is not null && IsRepeated(requested, index, list, offset))
                continue;
            if (list.Scheme.SequenceEqual("auth"u8))
            {
                int added = AddAuthenticated(identities, source, list.Perms, start + maxBytes, into);
                if (added == 0)
                    return false;
                count += added;
                continue;
            }
            if (
                !IsSatisfiable(list.Scheme, list.Id, source, options.Schemes)
                && (options.Rules > TreeOptions.FirstRules || !WasAcceptedByFirstRules(list.Scheme, list.Id))
            )
                return false;
            TreeRequests.Acl(into, list.Perms, list.Scheme, list.Id);
            count++;
        }
        into.PatchInt32(start, count);
        return true;
    }

    private static bool IsKey(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) =>
        scheme.SequenceEqual("key"u8) && PublicKey.Parse(Encoding.UTF8.GetString(id)) is not null;

    private static ulong HashOf(in AclReader entry) => Hash64.Mix(Identities.HashOf(entry.Scheme, entry.Id), (ulong)entry.Perms);

    private static HashedOffsets IndexOf(ReadOnlySpan<byte> requested, HashedOffsets index)
    {
        index.Clear();
        var entries = new AclReader(requested);
        for (int offset = entries.Position; entries.Next(); offset = entries.Position)
            index.Add(HashOf(entries), offset);
        index.Sort();
        return index;
    }

    /// <summary>Determines whether an equal entry precedes the one at an offset.</summary>
    private static bool IsRepeated(ReadOnlySpan<byte> requested, HashedOffsets index, in AclReader entry, int offset)
    {
        foreach (ulong key in index.Find(HashOf(entry)))
        {
            var first = AclReader.At(requested, HashedOffsets.OffsetOf(key));
            if (first.Perms == entry.Perms && first.Id.SequenceEqual(entry.Id) && first.Scheme.SequenceEqual(entry.Scheme))
                return HashedOffsets.OffsetOf(key) < offset;
        }
        return false;
    }

    private static int AddAuthenticated(ReadOnlySpan<byte> identities, IdentitySource source, int perms, int end, ByteWriter into)
    {
        int added = 0;
        var ids = Identities.Read(identities);
        while (ids.Next() && into.Length <= end)
        {
            bool proven = ids.Scheme.SequenceEqual("digest"u8) || ids.Scheme.SequenceEqual("sasl"u8) || ids.Scheme.SequenceEqual("x509"u8);
            if (source == IdentitySource.ClientSignature ? !ids.Scheme.SequenceEqual("key"u8) : !proven)
                continue;
            TreeRequests.Acl(into, perms, ids.Scheme, ids.Id);
            added++;
        }
        return added;
    }

    /// <summary>
    /// Checks whether any client can have the identity that an entry names. SASL and X.509 identities exist only if their scheme is
    /// enabled, as in ZooKeeper.
    /// </summary>
    public static bool IsSatisfiable(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id, IdentitySource source, AclSchemes enabled = default)
    {
        if (scheme.SequenceEqual("sasl"u8))
            return enabled.HasFlag(AclSchemes.Sasl) && FirstRules.Accepts(scheme, id);
        if (scheme.SequenceEqual("x509"u8))
            return enabled.HasFlag(AclSchemes.X509) && FirstRules.Accepts(scheme, id);
        if (scheme.SequenceEqual("world"u8))
            return id.SequenceEqual("anyone"u8);
        if (scheme.SequenceEqual("digest"u8))
            return IsDigest(id);
        if (scheme.SequenceEqual("ip"u8))
            return !IsDottedV6(id) && IpNetwork.TryParse(id, out _);
        return source != IdentitySource.Trusted && IsKey(scheme, id);
    }

    /// <summary>
    /// Checks whether a list grants Admin only to identities that no client can have. Only the first release accepted such lists.
    /// </summary>
    public static bool HasNoUsableAdmin(ReadOnlySpan<byte> list, IdentitySource source, AclSchemes enabled)
    {
        bool names = false;
        var entries = new AclReader(list);
        while (entries.Next())
        {
            if ((entries.Perms & TreePerms.Admin) == 0)
                continue;
            if (IsSatisfiable(entries.Scheme, entries.Id, source, enabled))
                return false;
            names = true;
        }
        return names;
    }

    private static bool WasAcceptedByFirstRules(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) =>
        FirstRules.Accepts(scheme, id) || (scheme.SequenceEqual("ip"u8) && IpNetwork.TryParse(id, out _));

    /// <summary>Detects an IPv4 address in IPv6 notation. ZooKeeper rejects it, and knows such a client by its IPv4 form.</summary>
    private static bool IsDottedV6(ReadOnlySpan<byte> id) => id.Contains((byte)':') && id.Contains((byte)'.');

    /// <summary>Requires two parts as Java's split(":") counts them: empty parts count at the start, but not at the end.</summary>
    private static bool IsDigest(ReadOnlySpan<byte> id)
    {
        id = id.TrimEnd((byte)':');
        int colon = id.IndexOf((byte)':');
        return colon >= 0 && id[(colon + 1)..].IndexOf((byte)':') < 0;
    }
}

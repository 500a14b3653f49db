using System.Buffers.Text;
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

/// <summary>Validates access control lists and checks identities against them (zookeeper.md §2.5).</summary>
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
        TurnMeter meter
    )
    {
        var list = new AclReader(requested);
        if (list.Count is 0 or > TreeRequests.MaxAclEntries)
            return false;
        int start = into.Length;
        int count = 0;
        into.Int32(0);
        for (int i = 0; list.Next(); i++)
        {
            if (into.Length - start > maxBytes)
                return false;
            meter.Spend(Work.Lookup + (long)Work.Visit * i);
            if (IsRepeated(requested, i, list))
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

    /// <summary>Returns whether an entry grants any of these permissions to any of these identities.</summary>
    public static bool Allows(ReadOnlySpan<byte> list, int perms, ReadOnlySpan<byte> identities, IdentitySource source, TurnMeter meter)
    {
        var ids = Identities.Read(identities);
        while (ids.Next())
        {
            if (source != IdentitySource.Trusted && !Counts(ids, source))
                continue;
            if (ids.Scheme.SequenceEqual("super"u8))
                return true;
            var entries = new AclReader(list);
            meter.Spend((long)Work.Visit * entries.Count);
            while (entries.Next())
                if ((entries.Perms & perms) != 0 && entries.Scheme.SequenceEqual(ids.Scheme) && Matches(ids.Scheme, ids.Id, entries.Id))
                    return true;
        }
        return false;
    }

    /// <summary>
    /// Checks whether an identity counts in a Byzantine group: <c>super</c> never does, and a key only with its signature (pbft.md §17 H4).
    /// </summary>
    private static bool Counts(in IdentityReader who, IdentitySource source)
    {
        if (who.Scheme.SequenceEqual("key"u8))
            return source == IdentitySource.ClientSignature;
        return !who.Scheme.SequenceEqual("super"u8) && !(who.Scheme.SequenceEqual("sasl"u8) && who.Id.SequenceEqual("super"u8));
    }

    private static bool IsKey(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) =>
        scheme.SequenceEqual("key"u8) && PublicKey.Parse(Encoding.UTF8.GetString(id)) is not null;

    private static bool Matches(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id, ReadOnlySpan<byte> entry)
    {
        if (scheme.SequenceEqual("ip"u8))
            return MatchesAddress(id, entry);
        if (scheme.SequenceEqual("sasl"u8) && id.SequenceEqual("super"u8))
            return true;
        return id.SequenceEqual(entry);
    }

    private static bool IsRepeated(ReadOnlySpan<byte> requested, int index, AclReader entry)
    {
        var before = new AclReader(requested);
        for (int i = 0; i < index && before.Next(); i++)
            if (before.Perms == entry.Perms && before.Id.SequenceEqual(entry.Id) && before.Scheme.SequenceEqual(entry.Scheme))
                return true;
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
            return !IsDottedV6(id) && TryNet(id, out _, out _, out _);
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
        FirstRules.Accepts(scheme, id) || (scheme.SequenceEqual("ip"u8) && TryNet(id, out _, out _, out _));

    /// <summary>Detects an IPv4 address in IPv6 notation. ZooKeeper rejects it, and knows such a client by its IPv4 form.</summary>
    private static bool IsDottedV6(ReadOnlySpan<byte> id) => id.Contains((byte)':') && id.Contains((byte)'.');

    /// <summary>Requires two parts as Java's split(":") counts them: empty parts count at the start, but not at the end.</summary>
    private static bool IsDigest(ReadOnlySpan<byte> id)
    {
        id = id.TrimEnd((byte)':');
        int colon = id.IndexOf((byte)':');
        return colon >= 0 && id[(colon + 1)..].IndexOf((byte)':') < 0;
    }

    private static bool MatchesAddress(ReadOnlySpan<byte> address, ReadOnlySpan<byte> entry)
    {
        if (
            !TryNet(entry, out var net, out int bytes, out int bits)
            || !TryAddress(address, out var mine, out int myBytes)
            || bytes != myBytes
        )
            return false;
        if (bits == 0)
            return true;
        int drop = bytes * 8 - bits;
        return net >> drop == mine >> drop;
    }

    /// <summary>Parses ADDRESS or ADDRESS/BITS.</summary>
    private static bool TryNet(ReadOnlySpan<byte> text, out UInt128 address, out int bytes, out int bits)
    {
        int slash = text.IndexOf((byte)'/');
        bits = 0;
        if (!TryAddress(slash < 0 ? text : text[..slash], out address, out bytes))
            return false;
        bits = bytes * 8;
        if (slash < 0)
            return true;
        return Utf8Parser.TryParse(text[(slash + 1)..], out bits, out int used)
            && used == text.Length - slash - 1
            && bits >= 0
            && bits <= bytes * 8;
    }

    private static bool TryAddress(ReadOnlySpan<byte> text, out UInt128 address, out int bytes)
    {
        bytes = 4;
        if (text.IndexOf((byte)':') < 0)
            return TryV4(text, out address);
        bytes = 16;
        return TryV6(text, out address);
    }

    private static bool TryV4(ReadOnlySpan<byte> text, out UInt128 address)
    {
        address = 0;
        for (int i = 0; i < 4; i++)
        {
            int dot = i < 3 ? text.IndexOf((byte)'.') : text.Length;
            if (dot is < 1 or > 9)
                return false;
            int value = 0;
            foreach (byte b in text[..dot])
            {
                if (b is < (byte)'0' or > (byte)'9')
                    return false;
                value = value * 10 + b - '0';
            }
            if (value > 255)
                return false;
            address = address << 8 | (uint)value;
            text = i < 3 ? text[(dot + 1)..] : default;
        }
        return true;
    }

    /// <summary>Parses groups of up to four hexadecimal digits, with at most one "::" and an optional dotted address at the end.</summary>
    private static bool TryV6(ReadOnlySpan<byte> text, out UInt128 address)
    {
        address = 0;
        UInt128 head = 0;
        int groups = 0;
        int gap = -1;
        if (text.StartsWith("::"u8))
        {
            gap = 0;
            text = text[2..];
        }
        while (!text.IsEmpty)
        {
            int colon = text.IndexOf((byte)':');
            var group = colon < 0 ? text : text[..colon];
            if (colon < 0 && group.IndexOf((byte)'.') >= 0)
            {
                if (!TryV4(group, out var tail))
                    return false;
                head = head << 32 | tail;
                groups += 2;
                break;
            }
            if (group.Length is 0 or > 4 || !Utf8Parser.TryParse(group, out uint value, out int used, 'x') || used != group.Length)
                return false;
            head = head << 16 | value;
            if (++groups > 8)
                return false;
            if (colon < 0)
                break;
            text = text[(colon + 1)..];
            if (text.IsEmpty)
                return false;
            if (text[0] != ':')
                continue;
            if (gap >= 0)
                return false;
            gap = groups;
            text = text[1..];
        }
        if (gap < 0 ? groups != 8 : groups >= 8)
            return false;
        if (gap < 0)
        {
            address = head;
            return true;
        }
        int behind = (groups - gap) * 16;
        var low = behind == 0 ? 0 : head & (UInt128.One << behind) - 1;
        address = (behind == 128 ? 0 : head >> behind << 16 * (8 - gap) % 128) | low;
        if (gap == 0)
            address = low;
        return true;
    }
}

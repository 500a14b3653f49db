namespace Quorate.Primitives.Tree;

/// <summary>
/// Checks the identities of one client against access lists (zookeeper.md §2.5). A check visits the identities or the entries, whichever
/// are fewer. The set keeps only offsets, so each check needs the encoded identities that were loaded.
/// </summary>
internal sealed class IdentitySet
{
    private const int AllPerms = -1;

    private readonly HashedOffsets _named = new();
    private readonly List<IpNetwork> _addresses = [];
    private bool _isSuper;
    private bool _isSaslSuper;
    private long _serial;
    private (AccessIndex? Index, int Perms) _lastDecision;

    /// <summary>Replaces the identities with the first <paramref name="count"/> encoded ones.</summary>
    /// <param name="serial">A number that no other identities have had, or 0 if lists must not remember their decisions.</param>
    public void Load(ReadOnlySpan<byte> identities, int count, IdentitySource source, long serial)
    {
        _named.Clear();
        _addresses.Clear();
        (_isSuper, _isSaslSuper, _serial, _lastDecision) = (false, false, serial, default);
        var ids = Identities.Read(identities);
        for (int offset = ids.Position; count-- > 0 && ids.Next(); offset = ids.Position)
            if (source == IdentitySource.Trusted || Counts(ids, source))
                Add(ids, offset);
        _named.Sort();
    }

    /// <summary>Returns the permissions that a list grants to the identities, apart from those of world:anyone.</summary>
    public int PermsIn(in AccessList list, ReadOnlySpan<byte> identities, TurnMeter meter)
    {
        if (_isSuper)
            return AllPerms;
        if (list.Index is not { } index)
            return MatchEntries(list.Bytes, identities, meter);
        if (_lastDecision.Index == index)
            return _lastDecision.Perms;
        int perms =
            _serial != 0 && index.LastDecision.Serial == _serial ? index.LastDecision.Perms
            : _named.Count + (_addresses.Count * index.PrefixLengths.Length) < new AclReader(list.Bytes).Count
                ? MatchIdentities(list, identities, meter)
            : MatchEntries(list.Bytes, identities, meter);
        _lastDecision = (index, perms);
        if (_serial != 0)
            index.LastDecision = (_serial, perms);
        return perms;
    }

    /// <summary>
    /// Checks whether an identity counts in a Byzantine group: <c>super</c> never does, and a key only with its signature (pbft.md §17 H4).
    /// </summary>
    private static bool Counts(in IdentityReader who, IdentitySource source)
    {
        if (who.Scheme.SequenceEqual("key"u8))
            return source == IdentitySource.ClientSignature;
        return !who.Scheme.SequenceEqual("super"u8) && !IsSaslSuper(who);
    }

    private static bool IsSaslSuper(in IdentityReader who) => who.Scheme.SequenceEqual("sasl"u8) && who.Id.SequenceEqual("super"u8);

    private void Add(in IdentityReader who, int offset)
    {
        _isSuper |= who.Scheme.SequenceEqual("super"u8);
        _isSaslSuper |= IsSaslSuper(who);
        if (!who.Scheme.SequenceEqual("ip"u8))
            _named.Add(Identities.HashOf(who.Scheme, who.Id), offset);
        else if (IpNetwork.TryParseAddress(who.Id, out var address))
            _addresses.Add(address);
    }

    private int MatchEntries(ReadOnlySpan<byte> list, ReadOnlySpan<byte> identities, TurnMeter meter)
    {
        int perms = 0;
        for (var entries = new AclReader(list); entries.Next(); )
            perms |= PermsIn(entries, identities, meter);
        return perms;
    }

    private int MatchIdentities(in AccessList list, ReadOnlySpan<byte> identities, TurnMeter meter)
    {
        int perms = _isSaslSuper ? list.Index!.SaslPerms : 0;
        foreach (ulong key in _named.Keys)
            perms |= MatchHash(list, key, identities, meter);
        foreach (var address in _addresses)
        foreach (int bits in list.Index!.PrefixLengths)
            if (bits <= address.Bits)
                perms |= MatchHash(list, address.WithPrefix(bits).Hash, identities, meter);
        return perms;
    }

    private int MatchHash(in AccessList list, ulong hash, ReadOnlySpan<byte> identities, TurnMeter meter)
    {
        meter.Spend(Work.Lookup);
        int perms = 0;
        foreach (ulong key in list.Index!.Entries.Find(hash))
            perms |= PermsIn(AclReader.At(list.Bytes, HashedOffsets.OffsetOf(key)), identities, meter);
        return perms;
    }

    private int PermsIn(scoped in AclReader entry, ReadOnlySpan<byte> identities, TurnMeter meter)
    {
        meter.Spend(Work.Lookup + entry.Id.Length);
        return Matches(entry.Scheme, entry.Id, identities) ? entry.Perms : 0;
    }

    private bool Matches(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id, ReadOnlySpan<byte> identities)
    {
        if (scheme.SequenceEqual("ip"u8))
            return IpNetwork.TryParse(id, out var network) && HasAddressIn(network);
        if (_isSaslSuper && scheme.SequenceEqual("sasl"u8))
            return true;
        foreach (ulong key in _named.Find(Identities.HashOf(scheme, id)))
        {
            var who = IdentityReader.At(identities, HashedOffsets.OffsetOf(key));
            if (who.Id.SequenceEqual(id) && who.Scheme.SequenceEqual(scheme))
                return true;
        }
        return false;
    }

    private bool HasAddressIn(in IpNetwork network)
    {
        foreach (var address in _addresses)
            if (network.Contains(address))
                return true;
        return false;
    }
}

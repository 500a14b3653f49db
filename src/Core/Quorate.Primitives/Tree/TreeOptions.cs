namespace Quorate.Primitives.Tree;

/// <summary>The optional schemes that access lists may name.</summary>
[Flags]
internal enum AclSchemes : byte
{
    None = 0,
    Sasl = 1,
    X509 = 2,
    All = Sasl | X509,
}

/// <summary>The settings that prepare and the access checks of reads use. Apply uses none of them (sessions.md §2).</summary>
internal sealed record TreeOptions
{
    /// <summary>
    /// The rules of the first release. A group in which every member prepares follows them until all members support newer ones
    /// (sessions.md §8).
    /// </summary>
    public const byte FirstRules = 1;

    /// <summary>
    /// The current rules: unsatisfiable access lists are rejected, quotas can be enforced, and createTTL without TTL flags always fails
    /// with -8.
    /// </summary>
    public const byte NewestRules = 2;

    /// <summary>Gets the version of the rules that prepare follows. Any change in validation needs a new version.</summary>
    public byte Rules { get; init; } = NewestRules;

    /// <summary>Gets the setting extendedTypesEnabled. If it is off, createTTL fails with -6.</summary>
    public bool ExtendedTypes { get; init; } = true;

    /// <summary>Gets the setting skipACL, which allows all access. The format of lists is still validated.</summary>
    public bool SkipAcl { get; init; }

    /// <summary>Gets how long a container that never had a child is kept after its last change; 0 keeps it forever.</summary>
    public long ContainerMaxNeverUsedMillis { get; init; }

    /// <summary>Gets whether a write that would exceed a hard limit is refused. Otherwise, usage is only counted.</summary>
    public bool EnforceQuota { get; init; }

    /// <summary>
    /// Gets whether the members that vouch for clients may be Byzantine (pbft.md §17 H4). If so, no client is <c>super</c>, and lists may
    /// name direct clients as <c>key:KEY</c>. The group's protocol determines it, so it is not part of <see cref="Encode"/>.
    /// </summary>
    public bool IsByzantine { get; init; }

    /// <summary>
    /// Gets the optional schemes that are enabled. They are encoded only if there are any, so members without them agree with older
    /// releases, and a group adopts them only when every member implements <see cref="Since.AclSchemes"/> (access.md §6).
    /// </summary>
    public AclSchemes Schemes { get; init; }

    /// <summary>Gets how long a childless node lives after its last change: 0 for an emptied container, and null for no limit.</summary>
    public long? TimeToLiveOf(long owner, int cversion) =>
        NodeOwner.IsTtl(owner) ? NodeOwner.Ttl(owner)
        : owner != NodeOwner.Container ? null
        : cversion > 0 ? 0
        : ContainerMaxNeverUsedMillis > 0 ? ContainerMaxNeverUsedMillis
        : null;

    public byte[] Encode()
    {
        var w = new ByteWriter(16);
        w.Byte(Rules);
        w.Bool(ExtendedTypes);
        w.Bool(SkipAcl);
        w.Int64(ContainerMaxNeverUsedMillis);
        if (Rules > FirstRules)
            w.Bool(EnforceQuota);
        if (Schemes != AclSchemes.None)
            w.Byte((byte)Schemes);
        return w.Written.ToArray();
    }

    /// <summary>Returns null if the settings are malformed, or have rules that this release does not know.</summary>
    public static TreeOptions? Decode(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        byte rules = r.Byte();
        if (rules is < FirstRules or > NewestRules)
            return null;
        var options = new TreeOptions
        {
            Rules = rules,
            ExtendedTypes = r.Bool(),
            SkipAcl = r.Bool(),
            ContainerMaxNeverUsedMillis = r.Int64(),
            EnforceQuota = rules > FirstRules && r.Bool(),
            Schemes = rules > FirstRules && !r.AtEnd ? (AclSchemes)r.Byte() : default,
        };
        return r.Ok && r.AtEnd && options.Schemes <= AclSchemes.All ? options : null;
    }
}

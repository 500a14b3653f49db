namespace Quorate.Primitives.Tree;

/// <summary>The operations of the tree. The values are ZooKeeper's opcodes, which makes dumps easy to read (zookeeper.md §1.4).</summary>
internal enum TreeOp : byte
{
    /// <summary>A request that failed. It occurs only in transactions.</summary>
    Error = 0,
    Create = 1,
    Delete = 2,
    SetData = 5,
    SetAcl = 7,

    /// <summary>Legal inside a multi only.</summary>
    Check = 13,
    Multi = 14,
    Create2 = 15,
    CreateContainer = 19,

    /// <summary>A deletion by the sweep. It is rejected unless it comes from session 0.</summary>
    DeleteContainer = 20,
    CreateTtl = 21,

    /// <summary>A multi in which an operation failed. It occurs only in transactions.</summary>
    FailedMulti = 22,
}

/// <summary>The ZooKeeper error codes that the tree returns (zookeeper.md §1.6).</summary>
internal static class TreeError
{
    public const int Ok = 0;
    public const int SystemError = -1;
    public const int RuntimeInconsistency = -2;
    public const int Marshalling = -5;
    public const int Unimplemented = -6;
    public const int BadArguments = -8;
    public const int NoNode = -101;
    public const int NoAuth = -102;
    public const int BadVersion = -103;
    public const int NoChildrenForEphemerals = -108;
    public const int NodeExists = -110;
    public const int NotEmpty = -111;
    public const int InvalidAcl = -114;
    public const int QuotaExceeded = -125;
}

/// <summary>The permission bits of an access list entry.</summary>
internal static class TreePerms
{
    public const int Read = 1;
    public const int Write = 2;
    public const int Create = 4;
    public const int Delete = 8;
    public const int Admin = 16;
    public const int All = 31;
}

/// <summary>The event numbers that go to <see cref="IApplySink.Event"/> (zookeeper.md §1.7).</summary>
internal static class TreeEvent
{
    public const int Created = 1;

    /// <summary>Raised once per node. The frontend passes it to data watches, and then to child watches.</summary>
    public const int Deleted = 2;
    public const int DataChanged = 3;

    /// <summary>Raised for the parent, with the parent's access list.</summary>
    public const int ChildrenChanged = 4;
}

/// <summary>
/// Encodes the owner of a node: none, a session, a container or a TTL. Stat.ephemeralOwner shows only sessions (zookeeper.md §2.3).
/// </summary>
internal static class NodeOwner
{
    public const long None = 0;
    public const long Container = long.MinValue;
    public const long MaxTtl = 0xff_ffff_ffffL;
    private const long TtlMark = unchecked((long)0xff00_0000_0000_0000);

    public static long OfTtl(long ttl) => TtlMark | ttl;

    /// <summary>
    /// Returns the owner of a session's nodes. This is its id, except for an imported session of ZooKeeper's server 255 whose id looks like
    /// a TTL. That one moves to the range 0xffffff, which a server would reach only after 34 years of uptime.
    /// </summary>
    public static long OfSession(long session) => IsTtl(session) ? session | ~MaxTtl : session;

    /// <summary>Returns the id of the session that is an owner, or 0 for other owners.</summary>
    public static long SessionOf(long owner) =>
        (owner | MaxTtl) == -1 ? OfTtl(Ttl(owner))
        : IsSession(owner) ? owner
        : 0;

    public static bool IsTtl(long owner) => (owner & ~MaxTtl) == TtlMark;

    public static long Ttl(long owner) => owner & MaxTtl;

    public static bool IsSession(long owner) => owner != None && owner != Container && !IsTtl(owner);
}

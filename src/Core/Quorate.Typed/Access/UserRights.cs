namespace Quorate.Typed;

/// <summary>A permission that the users file grants on the names that begin with a prefix.</summary>
[Flags]
internal enum Right : byte
{
    None = 0,
    Read = 1,
    Write = 2,

    /// <summary>Taking locks, elections and semaphores, and using their fencing tokens.</summary>
    Hold = 4,

    /// <summary>Creating, changing and deleting groups. The prefix applies to the group's name.</summary>
    Manage = 8,

    /// <summary>Operations that bypass prefixes, ACLs or other clients' locks. Only an explicit <c>manage=*</c> grants them.</summary>
    Administer = 16,
}

/// <summary>The permissions of one user, by UTF-8 prefix. Permissions of several matching prefixes add up.</summary>
internal sealed class UserRights
{
    private readonly (byte[] Prefix, Right Right)[] _granted;
    private readonly PrefixRights _index;

    public UserRights(IEnumerable<(byte[] Prefix, Right Right)> given)
    {
        _granted = [.. given.Select(static g => g.Prefix.Length == 0 ? (g.Prefix, g.Right | ImpliedOnAllNames(g.Right)) : g)];
        _index = new PrefixRights(_granted);
        WritesSomething = Array.Exists(_granted, static g => Has(g.Right, Right.Write));
        UsesSomeData = Array.Exists(_granted, static g => Has(g.Right, Right.Read | Right.Write));
        WritesUnreadNames = Array.Exists(_granted, g => Has(g.Right, Right.Write) && !Allows(Right.Read, g.Prefix));
        ReadablePrefixes = PrefixesWith(Right.Read);
        LockPrefixes = PrefixesWith(Right.Read | Right.Hold);

        byte[][] PrefixesWith(Right anyOf) =>
            [.. _granted.Where(g => Has(g.Right, anyOf)).Select(static g => g.Prefix).Order(PrefixRights.Order)];
    }

    public static UserRights None { get; } = new([]);

    public static UserRights All { get; } = new([([], Right.Read | Right.Write | Right.Hold | Right.Manage)]);

    public bool WritesSomething { get; }

    /// <summary>Gets the prefixes of the names that the user may read, in ascending order.</summary>
    public IReadOnlyList<byte[]> ReadablePrefixes { get; }

    /// <summary>Gets the prefixes of the names that the user may read or hold, in ascending order.</summary>
    public IReadOnlyList<byte[]> LockPrefixes { get; }

    /// <summary>Whether the user may read or write any name at all.</summary>
    public bool UsesSomeData { get; }

    /// <summary>Whether the user may write some name without being allowed to read it.</summary>
    public bool WritesUnreadNames { get; }

    /// <summary>Checks whether the user has at least one of the specified permissions on a name.</summary>
    public bool Allows(Right anyOf, ReadOnlySpan<byte> name) => Has(_index.Of(name), anyOf);

    /// <summary>Checks whether these permissions allow everything that <paramref name="other"/> allows.</summary>
    public bool Includes(UserRights other) => Array.TrueForAll(other._granted, g => (_index.Of(g.Prefix) & g.Right) == g.Right);

    /// <summary>A writer of all names manages all groups, as in earlier releases, but that does not make it an administrator.</summary>
    private static Right ImpliedOnAllNames(Right given) =>
        Has(given, Right.Manage) ? Right.Administer
        : Has(given, Right.Write) ? Right.Manage
        : Right.None;

    private static bool Has(Right rights, Right anyOf) => (rights & anyOf) != 0;
}

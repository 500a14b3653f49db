using System.Globalization;

namespace Quorate.Wire;

/// <summary>
/// An administrator's operations on the sessions of one partition (sessions.md §9). Unless stated otherwise, the request's name is a
/// <see cref="SessionId"/>. The commands require <see cref="Since.Revocations"/>.
/// </summary>
internal enum SessionOperation : byte
{
    /// <summary>Revokes a session. Answer: Done, Int64 session, Int32 its timeout in milliseconds; or No if it has ended.</summary>
    End = 1,

    /// <summary>
    /// Revokes the holder of the lock with the request's name. Byte kind; Int64 token; Int64 session, or 0 for any. Answer as for End. For
    /// a leased lock, the session is 0 and the timeout is the length of the lease.
    /// </summary>
    Break = 2,

    /// <summary>
    /// Lists the sessions from the named one on, by unsigned id. Int32 maximum count. Answer: Done; for each session Bool true and a
    /// <see cref="SessionRecord"/>; Bool false; Bool whether more follow.
    /// </summary>
    List = 3,

    /// <summary>Lists what a session holds and waits for. Sized cursor. Answer: Done, <see cref="ResourcePage"/>.</summary>
    Resources = 4,

    /// <summary>
    /// Describes the clients at one member. Byte member; Int32 count; each Int64 session. Answer: Done, and up to its end a
    /// <see cref="ClientDescription"/> for each client that is connected. It is empty if the member does not respond.
    /// </summary>
    Clients = 5,

    /// <summary>
    /// Lists the oldest holders that Break would match, where token 0 matches any. Answer: Done, and up to its end Int64 token, Int64
    /// session (0 for a lease) and Text description for each.
    /// </summary>
    Holders = 6,
}

/// <summary>The limits of one answer to a <see cref="SessionOperation"/>.</summary>
internal static class SessionLimits
{
    public const int SessionsPerPage = 256;
    public const int ResourcesPerPage = 1_000;
    public const int ResourcesPerSession = 3;
    public const int Holders = 100;

    /// <summary>A page ends with the item that exceeds this size.</summary>
    public const int PageBytes = 256 * 1024;

    /// <summary>Longer keys and paths are truncated.</summary>
    public const int KeyBytes = 1024;

    /// <summary>Longer names of clients and users are truncated.</summary>
    public const int DescriptionChars = 128;
}

/// <summary>Identifies a session in a cluster, as <c>0x100000000000005@7</c>. Each partition numbers its sessions separately.</summary>
/// <param name="Number">The id within the partition.</param>
/// <param name="Partition">The partition, or <see langword="null"/> for an id as logs and ZooKeeper clients print it.</param>
internal readonly record struct SessionId(long Number, int? Partition)
{
    public static bool TryParse(string text, out SessionId id)
    {
        id = default;
        string[] parts = text.Split('@', 2);
        var invariant = CultureInfo.InvariantCulture;
        if (
            !parts[0].StartsWith("0x", StringComparison.OrdinalIgnoreCase)
            || !long.TryParse(parts[0].AsSpan(2), NumberStyles.AllowHexSpecifier, invariant, out long number)
        )
            return false;
        int partition = 0;
        if (parts.Length == 2 && !int.TryParse(parts[1], NumberStyles.None, invariant, out partition))
            return false;
        id = new(number, parts.Length == 2 ? partition : null);
        return true;
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"0x{Number:x}{(Partition is null ? "" : "@")}{Partition}");
}

/// <summary>
/// What a member knows about the client of a session. It is not replicated. It is encoded as Int64 session and four strings. A second
/// record follows, which older readers take for that of the unused session 0: Int64 0; Sized <see cref="ClientProcess"/> and Byte
/// <see cref="ClientCredential"/>; three empty strings. Release 0.4.0 omits that byte, and the record if the process is unknown.
/// </summary>
internal sealed record ClientDescription(string Protocol, string Name, string User, string Address)
{
    private const int EmptyStringsBytes = 3 * sizeof(int);

    public ClientProcess Process { get; init; } = ClientProcess.Unknown;

    public ClientCredential Credential { get; init; }

    /// <summary>Reads descriptions up to the end, by session.</summary>
    public static Dictionary<long, ClientDescription> ReadAll(ref ByteReader r)
    {
        var clients = new Dictionary<long, ClientDescription>();
        for (long last = 0; r.Ok && !r.AtEnd; )
        {
            if (r.Int64() is not 0 and var session)
                clients[last = session] = new(r.Text(), r.Text(), r.Text(), r.Text()) { Credential = ClientCredential.Unknown };
            else if (ReadDetails(ref r) is var (process, credential) && last != 0)
                clients[last] = clients[last] with { Process = process, Credential = credential };
        }
        return clients;
    }

    public static string Truncate(string text) => text[..Math.Min(text.Length, SessionLimits.DescriptionChars)];

    public void Write(long session, ByteWriter into)
    {
        into.Int64(session);
        into.Text(Protocol);
        into.Text(Truncate(Name));
        into.Text(Truncate(User));
        into.Text(Address);
        var details = new ByteWriter(128);
        Process.Write(details);
        details.Byte((byte)Credential);
        into.Int64(0);
        into.Sized(details.Written);
        into.Take(EmptyStringsBytes).Clear();
    }

    private static (ClientProcess, ClientCredential) ReadDetails(ref ByteReader r)
    {
        var details = new ByteReader(r.Sized());
        r.Bytes(EmptyStringsBytes);
        return (ClientProcess.Read(ref details), details.AtEnd ? ClientCredential.Unknown : (ClientCredential)details.Byte());
    }
}

/// <summary>The replicated state of a session without its password, and its first resources.</summary>
internal sealed record SessionRecord(long Id, int TimeoutMillis, byte Member, bool IsRevoked, bool IsRequester, ResourcePage Resources)
{
    public static SessionRecord Read(ref ByteReader r) => new(r.Int64(), r.Int32(), r.Byte(), r.Bool(), r.Bool(), ResourcePage.Read(ref r));

    public void Write(ByteWriter into)
    {
        into.Int64(Id);
        into.Int32(TimeoutMillis);
        into.Byte(Member);
        into.Bool(IsRevoked);
        into.Bool(IsRequester);
        Resources.Write(into);
    }
}

/// <summary>Something that a session holds or waits for. An ephemeral node has the kind 0, and its path as the name.</summary>
internal sealed record ResourceRecord(PrimitiveKind Kind, string Name, string Key, bool IsWaiting, long Token);

/// <summary>Some resources of a session, and the cursor of the next page, which is empty after the last.</summary>
internal sealed record ResourcePage(IReadOnlyList<ResourceRecord> Items, byte[] Next)
{
    public static ResourcePage Read(ref ByteReader r)
    {
        var items = new ResourceRecord[r.Count(18)];
        for (int i = 0; i < items.Length; i++)
            items[i] = new((PrimitiveKind)r.Byte(), r.Text(), r.Text(), r.Bool(), r.Int64());
        return new(items, r.Sized().ToArray());
    }

    public void Write(ByteWriter into)
    {
        into.Int32(Items.Count);
        foreach (var item in Items)
        {
            into.Byte((byte)item.Kind);
            into.Text(item.Name);
            into.Text(item.Key);
            into.Bool(item.IsWaiting);
            into.Int64(item.Token);
        }
        into.Sized(Next);
    }
}

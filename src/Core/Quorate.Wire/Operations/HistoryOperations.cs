namespace Quorate.Wire;

/// <summary>
/// Operations on the history of a map (map-history.md). Like those of <see cref="DataOperation"/>, their arguments start with a
/// <see cref="FenceMark"/>. The commands require <see cref="Since.MapHistory"/>. Each command visits a bounded number of changes, and is
/// repeated with the cursor from its answer until that is empty.
/// </summary>
internal enum HistoryOperation : byte
{
    /// <summary>
    /// Enables the history, and applies limits to the recorded changes. Int32 changes per key; Int64 age in milliseconds; Sized cursor.
    /// Answer: Done, Int64 the changes that were removed; Sized cursor.
    /// </summary>
    EnableHistory = 53,

    /// <summary>
    /// Removes recorded changes. Byte <see cref="PurgeScope"/>; Sized key; Sized cursor. Answer: as for EnableHistory, where disabling an enabled
    /// history counts as one more change.
    /// </summary>
    PurgeHistory = 54,

    /// <summary>
    /// Reads changes, the newest first. <see cref="HistoryQuery"/>. Answer: Done, <see cref="HistoryHead"/>; Int32 count; each
    /// <see cref="ListedChange"/>; Bool whether more may follow.
    /// </summary>
    ReadHistory = 55,
}

/// <summary>Selects what <see cref="HistoryOperation.PurgeHistory"/> removes.</summary>
internal enum PurgeScope : byte
{
    Key = 1,
    All = 2,

    /// <summary>All changes, after the history was disabled.</summary>
    Disable = 3,
}

/// <summary>The limits of a map's history in one partition. They are 0 if it is disabled.</summary>
/// <param name="UnrecordedMillis">The log time of the last change that could not be recorded, or 0.</param>
internal readonly record struct HistoryHead(int ChangesPerKey, long MaxAgeMillis, long UnrecordedMillis)
{
    public const int MaxChangesPerKey = 1_000;
    public const long MinAgeMillis = 1_000;
    public const long LongestAgeMillis = 3_650L * 24 * 60 * 60 * 1000;

    public const string ValidLimits = "A history keeps 1 to 1,000 changes per key, for one second to 3,650 days.";

    public bool IsEnabled => ChangesPerKey > 0;

    public bool IsValid => ChangesPerKey is > 0 and <= MaxChangesPerKey && MaxAgeMillis is >= MinAgeMillis and <= LongestAgeMillis;

    public static HistoryHead Read(ref ByteReader r) => new(r.Int32(), r.Int64(), r.Int64());

    public void Write(ByteWriter into)
    {
        into.Int32(ChangesPerKey);
        into.Int64(MaxAgeMillis);
        into.Int64(UnrecordedMillis);
    }
}

/// <summary>Selects a page of changes.</summary>
/// <param name="Key">The only key, or <see langword="null"/> for all keys.</param>
/// <param name="Max">The maximum number of changes. With 0, the answer has only the limits.</param>
internal sealed record HistoryQuery(byte[]? Key, int Max)
{
    public const int MaxPage = 256;

    /// <summary>A cursor of all keys can be cut to this length, and then continues after all changes of its version.</summary>
    public const int VersionCursorBytes = 1 + sizeof(long);

    /// <summary>Gets the <see cref="ListedChange.Cursor"/> after which to continue, which is empty for the first page.</summary>
    public byte[] After { get; init; } = [];

    /// <summary>Gets the version of the only change of the key to read, or 0.</summary>
    public long Version { get; init; }

    public static HistoryQuery Read(ref ByteReader r)
    {
        bool hasKey = r.Bool();
        byte[] key = r.Sized().ToArray();
        return new(hasKey ? key : null, r.Int32()) { After = r.Sized().ToArray(), Version = r.Int64() };
    }

    public void Write(ByteWriter into)
    {
        into.Bool(Key is not null);
        into.Sized(Key);
        into.Int32(Max);
        into.Sized(After);
        into.Int64(Version);
    }
}

/// <summary>Specifies what a <see cref="StoredChange"/> did.</summary>
internal enum StoredChangeKind : byte
{
    Write = 0,
    Removal = 1,

    /// <summary>The entry received another time to live, and kept its value and version.</summary>
    Ttl = 2,
}

/// <summary>A change of one entry, as a history stores it. The new value is in the next change, or in the map.</summary>
internal readonly ref struct StoredChange
{
    /// <summary>Larger values are not kept, so that a change with both of its values fits into a response.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>The size of a change without its key, its author and its previous value.</summary>
    public const int FixedBytes = 5 * sizeof(long) + 2 + 3 * sizeof(int);

    /// <summary>Gets the number of the change among those of its key.</summary>
    public long Sequence { get; init; }
    public long TimeMillis { get; init; }

    /// <summary>Gets the version of the entry before the change, or 0 if the change added it.</summary>
    public long PreviousVersion { get; init; }
    public long PreviousTtlMillis { get; init; }

    /// <summary>Gets how the key is encoded, which the map forgets when it becomes empty.</summary>
    public KeyFamily Family { get; init; }
    public StoredChangeKind Kind { get; init; }
    public bool IsRemoval => Kind == StoredChangeKind.Removal;

    /// <summary>Gets whether <see cref="Previous"/> was kept.</summary>
    public bool HasPrevious { get; init; }
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>Gets the encoded <see cref="ChangeAuthor"/>, which is empty if the author is unknown.</summary>
    public ReadOnlySpan<byte> Author { get; init; }
    public ReadOnlySpan<byte> Previous { get; init; }

    /// <summary>Gets the version of the entry after this change, given the version of the change.</summary>
    public long EntryVersion(long version) => Kind == StoredChangeKind.Ttl ? PreviousVersion : version;

    public static StoredChange Read(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new()
        {
            Sequence = r.Int64(),
            TimeMillis = r.Int64(),
            PreviousVersion = r.Int64(),
            PreviousTtlMillis = r.Int64(),
            Family = KeyFamily.From(r.Int64()),
            Kind = (StoredChangeKind)r.Byte(),
            HasPrevious = r.Bool(),
            Key = r.Sized(),
            Author = r.Sized(),
            Previous = r.Sized(),
        };
    }

    public void Write(ByteWriter into)
    {
        into.Int64(Sequence);
        into.Int64(TimeMillis);
        into.Int64(PreviousVersion);
        into.Int64(PreviousTtlMillis);
        into.Int64(Family.Code);
        into.Byte((byte)Kind);
        into.Bool(HasPrevious);
        into.Sized(Key);
        into.Sized(Author);
        into.Sized(Previous);
    }
}

/// <summary>A change in a response.</summary>
/// <param name="Cursor">The position after which another query can continue.</param>
/// <param name="Stored">The encoded <see cref="StoredChange"/>.</param>
/// <param name="IsCurrent">Whether the entry is still as this change left it.</param>
/// <param name="Value">The value that the change wrote, if it is known.</param>
internal sealed record ListedChange(byte[] Cursor, long Version, byte[] Stored, bool IsCurrent, byte[]? Value)
{
    public const int FixedBytes = 2 * sizeof(int) + sizeof(long) + 2;

    public StoredChange Change => StoredChange.Read(Stored);

    public int Bytes => FixedBytes + Cursor.Length + Stored.Length + (sizeof(int) + Value?.Length ?? 0);

    public static ListedChange Read(ref ByteReader r) =>
        new(r.Sized().ToArray(), r.Int64(), r.Sized().ToArray(), r.Bool(), r.Bool() ? r.Sized().ToArray() : null);

    public void Write(ByteWriter into)
    {
        into.Sized(Cursor);
        into.Int64(Version);
        into.Sized(Stored);
        into.Bool(IsCurrent);
        into.Bool(Value is not null);
        if (Value is not null)
            into.Sized(Value);
    }
}

/// <summary>The client that made a change. The member that received the change vouches only for the user.</summary>
internal sealed record ChangeAuthor(string User, string ClientName, string Application, int ProcessId)
{
    /// <summary>Decodes an author. The fields of an unknown one are empty.</summary>
    public static ChangeAuthor Read(ReadOnlySpan<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new(r.Text(), r.Text(), r.Text(), r.Int32());
    }

    public byte[] ToBytes()
    {
        var w = new ByteWriter(128);
        w.Text(ClientDescription.Truncate(User));
        w.Text(ClientName);
        w.Text(Application);
        w.Int32(ProcessId);
        return w.Written.ToArray();
    }
}

/// <summary>
/// What a member adds to a command that may change a map with a history (map-history.md §3). In a command on a lease, the author is only
/// the user's name (primitives.md §3).
/// </summary>
/// <param name="bytes">The encoded <see cref="ChangeAuthor"/>, and Bool <see cref="IsFull"/>. It is empty if nothing was added.</param>
internal readonly ref struct ChangeOrigin(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public ReadOnlySpan<byte> Author => Bytes.IsEmpty ? default : Bytes[..^1];

    /// <summary>Gets whether the memory budget or the disks were full, so that the history must not grow.</summary>
    public bool IsFull => Bytes is [.., not 0];
}

namespace Quorate.Wire;

/// <summary>Kinds of primitives. A name belongs to its kind. Numbers are in logs and on the wire for ever.</summary>
internal enum PrimitiveKind : byte
{
    /// <summary>
    /// The session itself. A command of this kind has an empty name, operation 0 and no arguments: it confirms answers, as every command
    /// does, and nothing else. What a client sends that has been quiet for a second.
    /// </summary>
    Session = 0,
    Lock = 1,
    ReaderWriterLock = 2,
    Semaphore = 3,
    Election = 4,

    // Data (DataOperation)
    Map = 5,
    Variable = 6,
    Counter = 7,
    IdGenerator = 8,
    Set = 9,
    Multimap = 10,
    Tree = 11,
    Countdown = 12,

    // Work and messages (QueueOperation)
    WorkQueue = 13,
    Queue = 14,
    Barrier = 15,
    Topic = 16,
    Log = 17,

    /// <summary>Changes of several others at once (TransactionOperation).</summary>
    Transaction = 18,

    /// <summary>Users' own functions (OwnOperation).</summary>
    Own = 19,

    /// <summary>The catalogue of partition groups (GroupOperation).</summary>
    Groups = 20,
}

/// <summary>
/// A command of a typed client as members number and order it: <see cref="Marker"/>; Int64 number; Int64 confirmed; Byte kind; Text name;
/// Byte operation; its arguments.
/// </summary>
internal readonly ref struct SpaceRequest
{
    /// <summary>
    /// Stands where a request to ZooKeeper's tree has a length, so that a release without typed primitives refuses it whole.
    /// </summary>
    public const int Marker = -1;

    /// <summary>Bytes of the longest name, as UTF-8.</summary>
    public const int MaxNameBytes = 512;

    /// <summary>Gets the level of rules that the member which accepted the command knew all members to support.</summary>
    public RulesLevel Level { get; init; }

    public long Number { get; init; }
    public long Confirmed { get; init; }
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public byte Operation { get; init; }
    public ReadOnlySpan<byte> Arguments { get; init; }

    /// <summary>Gets the marker of a command that carries a level of rules. The initial level has <see cref="Marker"/>.</summary>
    public static int MarkerOf(RulesLevel level) => Marker - (int)level;

    public static bool Is(ReadOnlySpan<byte> request) => IsMarker(new ByteReader(request).Int32()) && request.Length >= 4;

    private static bool IsMarker(int value) => value <= Marker && value >= MarkerOf(RulesLevel.Latest);

    /// <summary>The client's part of <see cref="ClientFrame.Command"/> behind the marker; false when it is none.</summary>
    public static bool TryRead(ReadOnlySpan<byte> request, out SpaceRequest read)
    {
        var r = new ByteReader(request);
        int marker = r.Int32();
        long number = r.Int64(), confirmed = r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        byte operation = r.Byte();
        read = new SpaceRequest
        {
            Number = number, Confirmed = confirmed, Kind = kind, Name = name, Operation = operation, Arguments = r.Bytes(r.Remaining),
            Level = (RulesLevel)(Marker - marker),
        };
        return IsMarker(marker) && r.Ok && number > 0 && name.Length <= MaxNameBytes && name.IsEmpty == (kind == PrimitiveKind.Session);
    }
}

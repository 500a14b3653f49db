namespace Quorate.Wire;

/// <summary>The kinds of primitive, each with its own namespace. The numbers are stored and sent, so they never change.</summary>
internal enum PrimitiveKind : byte
{
    /// <summary>
    /// The session itself. Its only command has an empty name, operation 0 and no arguments, and merely confirms answers. A client sends it
    /// after one idle second.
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
    CounterMap = 21,

    // Work and messages (QueueOperation)
    WorkQueue = 13,
    Queue = 14,
    Barrier = 15,
    Topic = 16,
    Log = 17,

    /// <summary>Atomic changes to several primitives (<see cref="TransactionOperation"/>).</summary>
    Transaction = 18,

    /// <summary>User-defined primitives (<see cref="CustomOperation"/>).</summary>
    Own = 19,

    /// <summary>The catalog of partition groups (<see cref="GroupOperation"/>).</summary>
    Groups = 20,

    /// <summary>Items that are addressed by their index (<see cref="ListOperation"/>).</summary>
    List = 22,

    /// <summary>The listing of a partition's primitives (<see cref="InventoryOperation"/>). It has no rows.</summary>
    Inventory = 24,

    /// <summary>The administration of sessions (<see cref="SessionOperation"/>). It has no rows.</summary>
    Sessions = 25,

    /// <summary>The rows of a map's history. Requests address the map (<see cref="HistoryOperation"/>).</summary>
    MapHistory = 26,
}

/// <summary>
/// A typed client's command in the form in which members order it: <see cref="Marker"/>; Int64 number; Int64 confirmed; Byte kind; Text
/// name; Byte operation; arguments. If the marker says so, a <see cref="ChangeOrigin"/> and its UInt16 length follow.
/// </summary>
internal readonly ref struct PrimitiveRequest
{
    /// <summary>Replaces the length of a ZooKeeper request, so that a release without typed primitives rejects the command.</summary>
    public const int Marker = -1;

    /// <summary>The maximum length of a name in UTF-8 bytes.</summary>
    public const int MaxNameBytes = 512;

    /// <summary>Is subtracted from the marker of a command that ends with its origin.</summary>
    private const int OriginFlag = 0x100;

    /// <summary>Gets the level of rules that the member which accepted the command knew all members to support.</summary>
    public RulesLevel Level { get; init; }

    public long Number { get; init; }
    public long Confirmed { get; init; }
    public PrimitiveKind Kind { get; init; }
    public ReadOnlySpan<byte> Name { get; init; }
    public byte Operation { get; init; }
    public ReadOnlySpan<byte> Arguments { get; init; }
    public ChangeOrigin Origin { get; init; }

    /// <summary>Gets the marker of a command that carries a level of rules. The initial level has <see cref="Marker"/>.</summary>
    public static int MarkerOf(RulesLevel level) => Marker - (int)level;

    public static bool Is(ReadOnlySpan<byte> request) => IsMarker(new ByteReader(request).Int32()) && request.Length >= 4;

    private static bool IsMarker(int value) => (value <= Marker && value >= MarkerOf(RulesLevel.Latest)) || HasOrigin(value);

    private static bool HasOrigin(int marker) =>
        marker <= MarkerOf(Since.MapHistory) - OriginFlag && marker >= MarkerOf(RulesLevel.Latest) - OriginFlag;

    /// <summary>Gets the bytes that <see cref="AddOrigin"/> appends.</summary>
    public static int OriginBytes(ReadOnlySpan<byte> author) => author.Length + 1 + sizeof(ushort);

    /// <summary>Appends its origin to an encoded command whose level is at least <see cref="Since.MapHistory"/>.</summary>
    public static void AddOrigin(ByteWriter request, ReadOnlySpan<byte> author, bool isFull)
    {
        request.PatchInt32(0, new ByteReader(request.Written).Int32() - OriginFlag);
        request.Bytes(author);
        request.Bool(isFull);
        request.UInt16((ushort)(author.Length + 1));
    }

    /// <summary>Removes the origin from the end of the arguments. It removes nothing from malformed ones.</summary>
    private static ChangeOrigin TakeOrigin(scoped ref ReadOnlySpan<byte> arguments)
    {
        int end = arguments.Length - sizeof(ushort);
        int start = end < 0 ? -1 : end - new ByteReader(arguments[end..]).UInt16();
        if (start < 0)
            return default;
        var origin = new ChangeOrigin(arguments[start..end]);
        arguments = arguments[..start];
        return origin;
    }

    /// <summary>Parses a marker and the fields of a <see cref="ClientFrame.Command"/>, or returns false if they are malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> request, out PrimitiveRequest read)
    {
        var r = new ByteReader(request);
        int marker = r.Int32();
        long number = r.Int64();
        long confirmed = r.Int64();
        var kind = (PrimitiveKind)r.Byte();
        var name = r.Sized();
        byte operation = r.Byte();
        var arguments = r.Bytes(r.Remaining);
        bool hasOrigin = HasOrigin(marker);
        var origin = hasOrigin ? TakeOrigin(ref arguments) : default;
        read = new PrimitiveRequest
        {
            Number = number,
            Confirmed = confirmed,
            Kind = kind,
            Name = name,
            Operation = operation,
            Arguments = arguments,
            Origin = origin,
            Level = (RulesLevel)(Marker - marker - (hasOrigin ? OriginFlag : 0)),
        };
        return IsMarker(marker) && r.Ok && number > 0 && name.Length <= MaxNameBytes && name.IsEmpty == (kind == PrimitiveKind.Session);
    }
}

/// <summary>The result of an applied command: Int64 its number; Byte its <see cref="AnswerCode"/>; the rest of the answer.</summary>
internal static class CommandResult
{
    /// <summary>Determines whether bytes are the result of the command with this number.</summary>
    public static bool Is(ReadOnlySpan<byte> result, long number) =>
        result.Length > sizeof(long) && new ByteReader(result).Int64() == number;

    /// <summary>Returns the result that replaces a malformed one, so that only its own command fails.</summary>
    public static byte[] Malformed(long number)
    {
        var w = new ByteWriter(128);
        w.Int64(number);
        w.Byte((byte)AnswerCode.Invalid);
        w.Text("the leader has misread this command: check that all members run the same release");
        return w.Written.ToArray();
    }
}

namespace Quorate.Kernel;

/// <summary>
/// The costs that loops spend from the <see cref="TurnMeter"/>. A unit is about a nanosecond on a server, and a byte that is copied or
/// hashed costs one.
/// </summary>
internal static class Work
{
    /// <summary>Passing over an item of a list.</summary>
    public const int Visit = 16;

    /// <summary>Finding an item through an index.</summary>
    public const int Lookup = 64;

    /// <summary>Adding or removing a row, a znode or a watch.</summary>
    public const int Change = 256;

    /// <summary>Decoding and dispatching a request or a log entry.</summary>
    public const int Request = 256;

    /// <summary>A system call that sends to a client.</summary>
    public const int Send = 4_096;

    /// <summary>Opening or closing a connection or a session.</summary>
    public const int Connection = 4_096;

    /// <summary>Starting a partition.</summary>
    public const int Partition = 65_536;
}

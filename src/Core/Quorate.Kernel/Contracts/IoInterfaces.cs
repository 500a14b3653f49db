namespace Quorate.Kernel;

/// <summary>The I/O interface for randomness, used for seeds, directory ids and passwords.</summary>
internal interface IRandomSource
{
    void Fill(Span<byte> bytes);
}

/// <summary>The queues of disk work. Each runs in order, independently of the others.</summary>
internal enum DiskQueue : byte
{
    /// <summary>Journal writes, one at a time. No other work delays them.</summary>
    Journal,

    /// <summary>Creating spare segments, writing snapshots and growing the reserve.</summary>
    Background,

    /// <summary>Reads of old entries and snapshots, which must not wait for a snapshot that is being written.</summary>
    Reads,

    /// <summary>Writes of the unsynced journal, which must not wait for the syncs of the main journal.</summary>
    Unsynced,
}

/// <summary>A unit of disk work that runs outside the event loop, in queue order. It may access only its own fields and the disk.</summary>
internal abstract class DiskWork
{
    /// <summary>Gets or sets the failure, or null on success. It is set before the work is completed.</summary>
    public DiskException? Failure { get; set; }

    /// <summary>Does the work with the disk's synchronous calls; throws <see cref="DiskException"/>.</summary>
    public abstract void Run(IDisk disk);

    /// <summary>Does the work, and stores a <see cref="DiskException"/> in <see cref="Failure"/>.</summary>
    public void RunAndCatch(IDisk disk)
    {
        try
        {
            Run(disk);
        }
        catch (DiskException e)
        {
            Failure = e;
        }
    }
}

/// <summary>Specifies why a disk operation failed.</summary>
public enum DiskFailure : byte
{
    /// <summary>The disk is full, or a quota is exceeded (ENOSPC or EDQUOT).</summary>
    Full,

    /// <summary>An I/O error (EIO), or any failure that has no other value.</summary>
    Broken,

    /// <summary>The file or directory does not exist.</summary>
    NotFound,

    /// <summary>Access was denied, or the file system is read-only.</summary>
    Denied,

    /// <summary>Another process has locked the directory.</summary>
    Locked,

    /// <summary>
    /// The data directory is an older copy of itself, and was abandoned. When the member restarts, it starts as an empty member.
    /// </summary>
    OlderCopy,
}

/// <summary>The exception that is thrown when a disk operation fails.</summary>
/// <param name="failure">The kind of failure.</param>
/// <param name="message">The message that describes the failure.</param>
/// <param name="inner">The exception that caused the failure, if any.</param>
public sealed class DiskException(DiskFailure failure, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Gets the kind of failure.</summary>
    public DiskFailure Failure { get; } = failure;
}

/// <summary>
/// The I/O interface for files. The synchronous methods are for startup and for <see cref="DiskWork.Run"/>; a running event loop only
/// submits and completes work. Paths are absolute. A file's content is durable after Sync, and its name after SyncDirectory. Failures throw
/// <see cref="DiskException"/>.
/// </summary>
internal interface IDisk
{
    /// <summary>Lists the names of the files, sorted ordinally. The list is empty if the directory does not exist.</summary>
    string[] List(string directory);

    /// <summary>Lists the names of the subdirectories, sorted ordinally.</summary>
    string[] ListDirectories(string directory);

    void CreateDirectory(string directory);
    bool Exists(string path);

    /// <summary>Opens a file for reading and writing. A missing file is created if requested, and otherwise fails with NotFound.</summary>
    IDiskFile Open(string path, bool create);

    void Rename(string from, string to);
    void Delete(string path);
    void SyncDirectory(string directory);

    /// <summary>Locks the directory against other processes until the result is disposed. Fails with Locked if it is in use.</summary>
    IDisposable Lock(string directory);

    /// <summary>Gets an id that changes when the machine boots (storage.md §5), or an empty string if it is unknown.</summary>
    string BootId { get; }

    void Submit(DiskQueue queue, DiskWork work);

    /// <summary>Takes one finished work item. Items finish in order within a queue, and in any order across queues.</summary>
    bool TryComplete(out DiskWork work);

    /// <summary>Gets the most bytes that background work should write before it calls <see cref="Throttle"/>.</summary>
    int MaxPieceBytes => int.MaxValue;

    /// <summary>Lets the disk delay large background work, which calls it after each piece.</summary>
    /// <returns><see langword="true"/> if the work should also sync the piece, so that no large flush stalls the journal.</returns>
    bool Throttle(int bytes) => false;
}

/// <summary>An open file of an <see cref="IDisk"/>.</summary>
internal interface IDiskFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads up to the span's length; fewer at the end of the file.</summary>
    int Read(long offset, Span<byte> into);

    /// <summary>Reads past the page cache where the platform can; offset and length are multiples of 4096.</summary>
    int ReadPastCache(long offset, Span<byte> into);

    void Write(long offset, ReadOnlySpan<byte> bytes);

    void Sync();

    /// <summary>Passes a written range to the device, so that a later sync has less to do. The range need not be durable afterwards.</summary>
    void WriteBack(long offset, int length) => Sync();

    /// <summary>Allocates disk space up to a length without writing. Fails with Full if there is not enough.</summary>
    void Allocate(long length);

    void Truncate(long length);
}

/// <summary>A byte stream to a member or a client. Only the event loop may use it.</summary>
internal abstract class Connection
{
    /// <summary>Gets a number, starting at 1, that is unique within this run of the member.</summary>
    public long Number { get; init; }

    /// <summary>Gets the remote end as ADDRESS:PORT.</summary>
    public string RemoteAddress { get; init; } = "";

    public bool IsSecure { get; set; }

    /// <summary>Gets the common name of the remote certificate, or an empty string if none was presented.</summary>
    public string Certificate { get; init; } = "";

    /// <summary>Gets or sets the subject of the remote certificate in Java's format, or an empty string if none was presented.</summary>
    public string Subject { get; set; } = "";

    /// <summary>Gets or sets which of the member's secrets a caller of the client port has proved.</summary>
    public ClientCredential Credential { get; set; }

    /// <summary>Gets or sets whether a TLS record holds at most one length-prefixed message. Set it before the first write.</summary>
    public bool SeparatesMessages { get; set; }

    public IConnectionOwner? Owner { get; set; }

    /// <summary>Gets the send buffer. Append to it and call <see cref="Flush"/>; it is sent once, at the end of the turn.</summary>
    public ByteWriter Output { get; } = new();

    /// <summary>Gets the number of bytes of <see cref="Output"/> that were not sent yet. Limits on unsent data apply to it.</summary>
    public virtual int Unsent => Output.Length;

    /// <summary>Gets or sets whether it links members, so that <see cref="INetwork.FlushPeers"/> sends its output early.</summary>
    public bool Urgent { get; set; }

    /// <summary>Schedules <see cref="Output"/> to be sent at the end of this turn.</summary>
    public abstract void Flush();

    /// <summary>Gets or sets whether the network reads from this connection. Clear it to apply backpressure.</summary>
    public abstract bool Reading { get; set; }

    /// <summary>
    /// Requests another OnBytes call with the unconsumed bytes in the next turn, even if nothing new arrives. Owners use it when their
    /// budget for the turn is spent.
    /// </summary>
    public abstract void Again();

    /// <summary>Closes the connection after <see cref="Output"/> has been sent. OnClosed is not called.</summary>
    public abstract void Close();

    /// <summary>Closes at once, dropping what was not sent.</summary>
    public abstract void Abort();
}

/// <summary>Receives the events of a connection. The event loop calls it during a turn.</summary>
internal interface IConnectionOwner
{
    /// <summary>Called when an outgoing connection is established.</summary>
    void OnConnected(Connection connection);

    /// <summary>Called with all received bytes that are not consumed yet.</summary>
    /// <returns>The number of bytes consumed. The rest is passed again in the next call.</returns>
    int OnBytes(Connection connection, ReadOnlySpan<byte> bytes);

    /// <summary>Called when the remote end closed the connection, or it was reset or refused.</summary>
    void OnClosed(Connection connection, CloseReason reason);
}

/// <summary>The I/O interface for byte streams to members and clients.</summary>
internal interface INetwork
{
    /// <summary>
    /// Gets whether OnConnected follows a TLS handshake. Such a network itself ends a dial that is not accepted within five seconds, and
    /// leaves the time limit of the handshake to the owner.
    /// </summary>
    bool DialsWithTls => false;

    /// <summary>Starts connecting to HOST:PORT. The owner later receives OnConnected or OnClosed.</summary>
    Connection Connect(string address, IConnectionOwner owner);

    /// <summary>Listens on an address. <paramref name="accept"/> returns the owner of each new connection, or null to close it.</summary>
    /// <returns>The bound ADDRESS:PORT.</returns>
    /// <exception cref="NetworkException">The address cannot be bound.</exception>
    string Listen(string address, Func<Connection, IConnectionOwner?> accept);

    /// <summary>
    /// Sends the output of urgent connections now. It is called between stepping the cores and writing the journal, so that replication
    /// overlaps the local disk write (DESIGN §4). The remainder is sent at the end of the turn.
    /// </summary>
    void FlushPeers() { }
}

/// <summary>An address that cannot be bound, parsed or resolved.</summary>
internal sealed class NetworkException(string message, Exception? inner = null, CloseKind kind = CloseKind.Unknown)
    : Exception(message, inner)
{
    public CloseReason Reason => new(kind, Message);
}

/// <summary>The level of a log event.</summary>
internal enum Severity
{
    Debug,
    Info,
    Warning,
    Error,
}

/// <summary>Receives the event loop's log events, which become log lines and metrics. It never blocks, and may drop events.</summary>
internal interface IEventLog
{
    void Log(LogEvent kind, Severity level, string text);
}

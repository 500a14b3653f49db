using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// A response that is written in slices over several turns of the event loop. It shows the tree as of the zxid at which it began: it
/// learns of each change, and retains the old state that it still needs (sessions.md §7.4). Meanwhile, its connection reads no
/// requests, and later output waits in its <see cref="DeferredOutput"/>.
/// </summary>
internal abstract class LongAnswer
{
    /// <summary>The number of nodes or watches from which a response is written in slices. Shorter responses fit into one turn.</summary>
    public const int ManyRows = 1024;

    /// <summary>The size up to which a response is written at once, regardless of unsent output.</summary>
    public const int ShortBytes = 64 * 1024;

    public const long AllSessions = 0;

    /// <summary>
    /// Gets the zxid of the reply and of the state that it shows. Later changes are newer than what the client has seen, so none is missed
    /// after a reconnect.
    /// </summary>
    public long Zxid { get; private set; }

    public int Xid { get; private set; }

    /// <summary>Gets or sets the time at which the request was read, in microseconds.</summary>
    public long Since { get; set; }

    /// <summary>Gets the memory that the response retains, excluding its output.</summary>
    public virtual long HeldBytes => 0;

    /// <summary>Gets the memory that the response keeps alive, but may share with others.</summary>
    public virtual long PinnedBytes => 0;

    /// <summary>Gets whether so many changes wait for the response that catching up would take a large part of its next slice.</summary>
    public virtual bool IsFallingBehind => false;

    /// <summary>Gets whether the response exceeds the 32-bit frame length and cannot be sent.</summary>
    public bool IsTooLong { get; protected set; }

    /// <summary>Gets the session whose ephemeral nodes the response lists, or <see cref="AllSessions"/>.</summary>
    public virtual long? ObservedSession => null;

    public void SetHeader(int xid, long zxid)
    {
        Xid = xid;
        Zxid = zxid;
    }

    /// <summary>Writes up to the remaining budget of bytes, and deducts what it used. Returns true when the response is complete.</summary>
    public abstract bool WriteSlice(DataTree tree, ByteWriter output, ref long left);

    /// <summary>Requests the old state of the rows that the response still needs, if it is not complete after its first slice.</summary>
    public virtual void Observe(RowChanges changes) { }

    /// <summary>Called before an ephemeral node of the <see cref="ObservedSession"/> is deleted.</summary>
    public virtual void Removing(DataTree tree, int row) { }

    /// <summary>Prepares the response for reuse.</summary>
    public virtual void Reset() => IsTooLong = false;
}

using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// A response that is written in slices over several turns of the event loop. It shows the tree as of the zxid at which it began: it is
/// notified before each change, and retains the old state that it still needs (sessions.md §7.4). Meanwhile, its connection reads no
/// requests, and later output waits in <see cref="DeferredOutput"/>.
/// </summary>
internal abstract class LongAnswer
{
    /// <summary>
    /// The state that it shows, and the zxid of its reply. Changes that are applied meanwhile are newer than what the client then knows,
    /// so none is missed after a reconnect.
    /// </summary>
    public long Zxid { get; private set; }

    public int Xid { get; private set; }

    /// <summary>Micros when the request was read.</summary>
    public long Since { get; set; }

    /// <summary>The next one of the same connection.</summary>
    public LongAnswer? Next { get; set; }

    /// <summary>What leaves after it: events, and replies to writes.</summary>
    public ByteWriter DeferredOutput { get; } = new();

    /// <summary>Bytes of memory that it holds beside its output.</summary>
    public virtual long HeldBytes => 0;

    /// <summary>A frame's length is an int: this answer has more bytes, and cannot be sent.</summary>
    public bool IsTooLong { get; protected set; }

    /// <summary>Gets whether the response must be notified of every deletion in the tree.</summary>
    public virtual bool ObservesAllDeletes => false;

    public void SetHeader(int xid, long zxid)
    {
        Xid = xid;
        Zxid = zxid;
    }

    /// <summary>Writes up to the remaining budget of bytes, and deducts what it used. Returns true when the response is complete.</summary>
    public abstract bool WriteSlice(DataTree tree, ByteWriter output, ref long left);

    /// <summary>Adds the rows whose changes the response must be notified of.</summary>
    public virtual void AddNeededRows(RowSet rows)
    {
        // Most look at no row again.
    }

    /// <summary>A row that it needs is about to change.</summary>
    public virtual void Changing(DataTree tree, int row)
    {
    }

    /// <summary>A row is about to be deleted.</summary>
    public virtual void Removing(DataTree tree, int row)
    {
    }

    /// <summary>Makes it ready for its next use.</summary>
    public virtual void Reset()
    {
        Next = null;
        IsTooLong = false;
        if (DeferredOutput.Capacity > 64 * 1024) DeferredOutput.Release();
        DeferredOutput.Clear();
    }
}

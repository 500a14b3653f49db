using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>
/// An answer that is made in slices, over several turns of the main loop. What it shows of the tree is the state at one zxid, that of its
/// beginning: it hears of each change before
/// the change happens, and keeps what it still needs of the old state (sessions.md §7.4).
/// While it is being made its connection takes no requests, and whatever leaves after it waits in <see cref="Behind"/>.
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
    public ByteWriter Behind { get; } = new();

    /// <summary>Bytes of memory that it holds beside its output.</summary>
    public virtual long HeldBytes => 0;

    /// <summary>A frame's length is an int: this answer has more bytes, and cannot be sent.</summary>
    public bool IsTooLong { get; protected set; }

    /// <summary>It looks at every node that is deleted, wherever that is.</summary>
    public virtual bool HearsAll => false;

    public void Name(int xid, long zxid)
    {
        Xid = xid;
        Zxid = zxid;
    }

    /// <summary>Goes on for as many reply bytes as are left, which it lowers by what it did; true when the answer is whole.</summary>
    public abstract bool Go(DataTree tree, ByteWriter output, ref long left);

    /// <summary>Adds the rows whose changes it must hear of.</summary>
    public virtual void Need(RowSet rows)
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
        if (Behind.Capacity > 64 * 1024) Behind.Release();
        Behind.Clear();
    }
}

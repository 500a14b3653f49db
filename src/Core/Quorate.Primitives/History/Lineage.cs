using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// Lists the branches that have led to a partition's state, so that a version can be told from the same version of a lost copy
/// (watches.md §6). It is the value of a replicated row: for each branch, Int64 last version before it and UInt32 id.
/// </summary>
internal sealed class Lineage
{
    /// <summary>Above this number of branches, the oldest is forgotten.</summary>
    public const int MaxBranches = 1_024;

    private const int BranchBytes = sizeof(long) + sizeof(uint);

    // The lowest bits of an id: whether its branch ends before the next transaction, and a bit that keeps it from being 0.
    private const uint ProvisionalBit = 1;
    private const uint KnownBit = 2;

    private byte[] _branches = [];

    /// <summary>Gets the id of the newest branch, or 0 if the partition has never had an interest.</summary>
    public uint Current { get; private set; }

    /// <summary>Gets whether the next transaction begins a branch.</summary>
    public bool IsProvisional => (Current & ProvisionalBit) != 0;

    /// <summary>Gets or sets the callback that runs when a branch has begun, before any of its versions is shown to a client.</summary>
    public Action? OnBranch { get; set; }

    public void Load(ReadOnlySpan<byte> row)
    {
        _branches = row.ToArray();
        Current = row.Length < BranchBytes ? 0 : BranchAt(row.Length - BranchBytes).Id;
    }

    /// <summary>Returns the value of the row with one more branch.</summary>
    /// <param name="after">The last version before the branch.</param>
    /// <param name="timeMillis">The log time of its first transaction, or null for a provisional branch.</param>
    public byte[] With(long after, long? timeMillis)
    {
        uint hash = (uint)Hash64.Mix(Hash64.Mix(Current, (ulong)after), (ulong)(timeMillis ?? 0));
        var row = new ByteWriter(_branches.Length + BranchBytes);
        row.Bytes(_branches.AsSpan(_branches.Length < MaxBranches * BranchBytes ? 0 : BranchBytes));
        row.Int64(after);
        row.UInt32((hash << 2) | KnownBit | (timeMillis is null ? ProvisionalBit : 0));
        return row.Written.ToArray();
    }

    /// <summary>Determines whether a branch has led to this state, and did not end before the specified version.</summary>
    public bool Contains(uint id, long version)
    {
        long end = long.MaxValue;
        for (int offset = _branches.Length - BranchBytes; offset >= 0; offset -= BranchBytes)
        {
            var branch = BranchAt(offset);
            if (branch.Id == id)
                return version <= end;
            end = branch.After;
        }
        return false;
    }

    private (long After, uint Id) BranchAt(int offset)
    {
        var r = new ByteReader(_branches.AsSpan(offset));
        return (r.Int64(), r.UInt32());
    }
}

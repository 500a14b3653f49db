namespace Quorate.Wire;

/// <summary>
/// The lowest token that the current holder of a lock, or any future one, can have (primitives.md §4). Only the lock's own partition can
/// compute it. A floor never decreases, so a mark that is not above some floor never refuses a rightful holder.
/// </summary>
/// <param name="Token">The token of the exclusive holder, or the partition's next version if there is no such holder.</param>
/// <param name="IsHeld">Whether the lock has an exclusive holder.</param>
internal readonly record struct FenceFloor(long Token, bool IsHeld)
{
    /// <summary>Determines whether a token can belong to the current holder or to an earlier one.</summary>
    public bool Admits(long token)
    {
        bool admits = IsHeld ? token <= Token : token < Token;
        Mutants.Swap(Mutant.FenceTokenTrusted, ref admits, true);
        return admits;
    }

    /// <summary>Determines whether the token is that of the current holder.</summary>
    public bool IsHeldWith(long token) => IsHeld && token == Token;

    public void Write(ByteWriter into)
    {
        into.Int64(Token);
        into.Bool(IsHeld);
    }

    public static FenceFloor Read(scoped ref ByteReader r) => new(r.Int64(), r.Bool());
}

/// <summary>A state machine whose locks can fence data in other partitions.</summary>
internal interface IFencingMachine
{
    /// <summary>Gets the floor of a lock, named without its group, as of the last version that this member has applied.</summary>
    FenceFloor FloorOf(PrimitiveKind kind, ReadOnlySpan<byte> name, long applied);
}

/// <summary>
/// The request with which a member creates or raises a mark on behalf of a client (primitives.md §4). It travels in the client's session.
/// The answer is Done, Fenced if the mark is above the token, Invalid with a reason, or Busy if the request must be repeated.
/// <code>
/// Int32 marker of Since.ConfirmedFences; Int64 Number; FenceMark; FenceFloor; Int64 AskedAt; optionally Text Group
/// </code>
/// </summary>
internal readonly ref struct FenceConfirmation
{
    /// <summary>Stands in place of the command number. Members accept only positive numbers from clients.</summary>
    public const long Number = -1;

    public FenceMark Fence { get; init; }

    /// <summary>Gets the floor that the lock's partition reported, or the default value if the lock is in this partition.</summary>
    public FenceFloor Floor { get; init; }

    /// <summary>Gets the version of this partition that the member had applied before it asked for the floor.</summary>
    public long AskedAt { get; init; }

    /// <summary>Gets the group whose lock a bare name stands for and the floor is of, or <see langword="null"/>.</summary>
    public string? Group { get; init; }

    public void Write(ByteWriter into)
    {
        into.Int32(PrimitiveRequest.MarkerOf(Since.ConfirmedFences));
        into.Int64(Number);
        Fence.Write(into);
        Floor.Write(into);
        into.Int64(AskedAt);
        if (Group is not null)
            into.Text(Group);
    }

    public static bool TryRead(ReadOnlySpan<byte> request, out FenceConfirmation read)
    {
        var r = new ByteReader(request);
        read = default;
        if (r.Int32() != PrimitiveRequest.MarkerOf(Since.ConfirmedFences) || r.Int64() != Number)
            return false;
        read = new FenceConfirmation
        {
            Fence = FenceMark.Read(ref r),
            Floor = FenceFloor.Read(ref r),
            AskedAt = r.Int64(),
            Group = r.AtEnd ? null : r.Text(),
        };
        return r.Ok && r.AtEnd;
    }
}

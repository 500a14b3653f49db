using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>A client's subscription to every change in a range of rows.</summary>
internal sealed class RowFollow(ConnectionFollows client, long id, FollowedRange range, PrimitiveHistory history)
{
    public readonly ConnectionFollows Client = client;
    public readonly long Id = id;
    public readonly PrimitiveHistory History = history;
    public FollowedRange Range = range;

    /// <summary>What the client has asked for, until the member confirms the follow.</summary>
    public FollowRequest? Request;

    /// <summary>The index through which changes find it: that of the partition, that of its connection while it is late, or none.</summary>
    public FollowIndex? Index;

    /// <summary>Its place in <see cref="FollowedRange.Follows"/>, or -1 while it is in no index.</summary>
    public int ListIndex = -1;

    /// <summary>While the follow is late, the position from which it lacks changes in <see cref="RecentChanges"/>.</summary>
    public long Next;

    public bool IsRemoved;
}

/// <summary>The version after which a follow asks to start, and what it has seen, if its client reports that.</summary>
internal sealed record FollowRequest(long Version, FollowOrigin? Origin);

/// <summary>A range of keys in one primitive, with the follows on exactly that range.</summary>
internal sealed class FollowedRange(byte[] scope, byte[] from, byte[] to) : ChangeRange(scope, from, to)
{
    public readonly List<RowFollow> Follows = [];

    /// <summary>
    /// The position of the newest change in the version that is being applied, or -1. It is held back until the next change or the end of
    /// the version, because only then is it known whether it is the last.
    /// </summary>
    public long Held = -1;
}

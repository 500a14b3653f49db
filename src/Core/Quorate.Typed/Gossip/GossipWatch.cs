using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>
/// A long poll for changes to one gossip primitive. Each request gets one response, so a slow client receives only the current state of an
/// entry, and the member buffers nothing for it.
/// </summary>
internal sealed class GossipWatch : WaitingRequest
{
    private const long BehindMicros = 100_000;
    private static readonly IComparer<byte[]> s_order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly long _id;

    /// <param name="until">The monotonic time in microseconds at which an empty response shows that the member is still alive.</param>
    public GossipWatch(GossipConnection client, long id, long until) => (Client, _id, Deadline) = (client, id, until);

    public GossipConnection Client { get; }

    /// <summary>Gets the prefix of all keys of the primitive.</summary>
    public required byte[] Scope { get; init; }

    /// <summary>Gets or sets the position up to which the client has seen all changes.</summary>
    public required long Position { get; set; }

    /// <summary>Gets or sets whether it had seen all changes when it began to wait, so that it can skip those of other primitives.</summary>
    public bool IsCurrent { get; set; }

    /// <summary>Gets or sets the lists that hold it while it waits.</summary>
    public (GossipWatches Group, LinkedListNode<GossipWatch> InClient) Registration { get; set; }

    /// <summary>Answers the watch if possible. Returns false if it keeps waiting.</summary>
    public bool TryAnswer(GossipGroups groups, Instant now)
    {
        if (Client.Core is not { } core)
        {
            Client.Refuse(_id);
            return true;
        }
        if (Client.IsBehind)
        {
            Deadline = now.Micros + BehindMicros;
            return false;
        }
        var changed = core.State.Changed;
        bool isLost = !changed.Has(Position);
        if (isLost)
        {
            changed.Begin();
            Position = changed.End;
        }
        while (Position < changed.End && !changed[Position].StartsWith(Scope))
        {
            groups.Meter.Spend(Work.Visit);
            Position++;
        }
        if (!isLost && Position == changed.End && now.Micros < Deadline)
            return false;
        var answer = new ByteWriter(256);
        if (groups.TryRun(core, () => Write(core, isLost, answer)))
            Client.Answer(_id, w => w.Bytes(answer.Written));
        else
            Client.Refuse(_id);
        return true;
    }

    private void Write(ConvergentCore core, bool isLost, ByteWriter into)
    {
        var state = core.State;
        int start = into.Length;
        into.Int64(0);
        into.Bool(isLost);
        int count = into.Length;
        into.Int32(0);
        var written = new SortedSet<byte[]>(s_order);
        for (; Position < state.Changed.End && into.Length - start < core.Limits.AnswerBytes; Position++)
        {
            state.Meter.Spend(Work.Visit);
            var key = state.Changed[Position];
            if (!key.StartsWith(Scope) || !written.Add(key.ToArray()))
                continue;
            into.Sized(key[Scope.Length..]);
            GossipRequests.WriteSiblings(state.Find(key), core.Limits, into);
        }
        into.PatchInt32(count, written.Count);
        into.PatchInt64(start, Position);
    }
}

using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Typed.Gossip;

/// <summary>Executes the requests of gossip clients on one replica, after the connection has checked the name and the permission.</summary>
internal static class GossipRequests
{
    /// <summary>The most siblings that one request may replace.</summary>
    public const int MaxReplaced = 4_096;

    /// <summary>Appends the answer, beginning with its <see cref="AnswerCode"/>. Returns false if the request is malformed.</summary>
    /// <param name="r">The arguments after the key.</param>
    public static bool Execute(ConvergentCore core, scoped in GossipRequest request, ref ByteReader r, ByteWriter answer)
    {
        int start = answer.Length;
        answer.Byte((byte)AnswerCode.Done);
        (AnswerCode Code, string Reason)? refusal = null;
        switch (request.Kind)
        {
            case GossipFrame.Read:
                WriteSiblings(core.State.Find(request.Key), core.Limits, answer);
                break;
            case GossipFrame.Write:
                refusal = Write(core, request, ref r);
                break;
            case GossipFrame.Remove:
                refusal = Remove(core, request, ref r);
                break;
            case GossipFrame.Add:
                refusal = Add(core, request, ref r, answer);
                break;
            case GossipFrame.List:
                List(core, request, r.Int32(), answer);
                break;
            default:
                r.Fail();
                break;
        }
        if (r.Failed || refusal is not null)
            answer.Length = start;
        if (r.Failed)
            return false;
        if (refusal is not var (code, reason))
            return true;
        answer.Byte((byte)code);
        answer.Text(reason);
        return true;
    }

    /// <summary>
    /// Appends an entry's siblings for a client. Concurrent writes at several members can make an entry larger than a frame; the client
    /// then gets the newest siblings that fit, and the others after it has merged those.
    /// </summary>
    public static void WriteSiblings(ReadOnlySpan<byte> siblings, GossipLimits limits, ByteWriter answer)
    {
        if (siblings.Length <= limits.EntryBytes)
        {
            answer.Sized(siblings);
            return;
        }
        var all = new List<(long Stamp, int Start, int Length)>();
        for (var r = new ByteReader(siblings); !r.AtEnd; )
        {
            int start = r.Position;
            all.Add((Sibling.Read(ref r).Stamp, start, r.Position - start));
        }
        int bytes = 0;
        var newest = all.OrderByDescending(static s => s.Stamp).TakeWhile(s => (bytes += s.Length) <= limits.EntryBytes).ToList();
        answer.Int32(newest.Sum(static s => s.Length));
        foreach (var (_, start, length) in newest.OrderBy(static s => s.Start))
            answer.Bytes(siblings.Slice(start, length));
    }

    private static (AnswerCode, string)? Write(ConvergentCore core, scoped in GossipRequest request, ref ByteReader r)
    {
        var value = r.Sized();
        var over = ReadReplaced(ref r);
        if (r.Failed)
            return null;
        if (ConvergentState.IsCounter(request.Key))
            return Invalid("a gossip counter cannot be written: add to it instead");
        if (ValidateReplaced(core.State, over) is { } refusal)
            return refusal;
        if (!core.State.CanAddSibling(request.Key, over))
            return Invalid($"the entry has {ConvergentState.MaxSiblings} values that this writer has not seen: read it, and merge them");
        int bytes = core.State.BytesAfterWrite(request.Key, value.Length, over);
        if (bytes > core.Limits.EntryBytes && bytes > core.State.Find(request.Key).Length)
            return Invalid(
                $"the entry would have {bytes} bytes with the values that this writer has not seen, and the limit is "
                    + $"{core.Limits.EntryBytes}: read it, and merge them"
            );
        core.Broadcast(core.State.Write(request.Key, value, request.Stamp, over));
        return null;
    }

    private static (AnswerCode, string)? Remove(ConvergentCore core, scoped in GossipRequest request, ref ByteReader r)
    {
        var over = ReadReplaced(ref r);
        if (r.Failed)
            return null;
        if (ValidateReplaced(core.State, over) is { } refusal)
            return refusal;
        core.Broadcast(core.State.Remove(request.Key, over));
        return null;
    }

    private static (AnswerCode, string)? Add(ConvergentCore core, scoped in GossipRequest request, ref ByteReader r, ByteWriter answer)
    {
        long amount = r.Int64();
        if (r.Failed)
            return null;
        if (!ConvergentState.IsCounter(request.Key))
            return Invalid("only a gossip counter can be added to");
        if (!core.State.CanAdd(request.Key, amount))
            return Invalid(
                $"cannot add {amount} to the gossip counter: its value, or the sum of the additions at this member, would leave "
                    + "the range of a 64-bit integer. Nothing was added"
            );
        if (amount != 0)
            core.Broadcast(core.State.Add(request.Key, amount, request.Stamp));
        answer.Int64(GossipCounters.Value(core.State.Find(request.Key)));
        return null;
    }

    private static void List(ConvergentCore core, scoped in GossipRequest request, int max, ByteWriter answer)
    {
        var scope = request.Key[..request.ScopeBytes];
        var next = new ByteWriter(request.Key.Length + 1);
        int at = answer.Length;
        int count = 0;
        answer.Int32(0);
        bool more = core.State.TryGetFrom(request.Key, out var key, out var siblings) && key.StartsWith(scope);
        while (more && count < max && answer.Length - at < core.Limits.AnswerBytes)
        {
            answer.Sized(key[scope.Length..]);
            WriteSiblings(siblings, core.Limits, answer);
            count++;
            next.Clear();
            next.Bytes(key);
            next.Byte(0); // the smallest key after this one
            more = core.State.TryGetFrom(next.Written, out key, out siblings) && key.StartsWith(scope);
        }
        answer.PatchInt32(at, count);
        answer.Bool(more);
    }

    private static List<Dot>? ReadReplaced(ref ByteReader r)
    {
        bool isGiven = r.Bool();
        var dots = Dot.ReadList(ref r);
        return isGiven ? dots : null;
    }

    /// <summary>A replica remembers every replaced dot, so dots that a client makes up must not grow its context without bound.</summary>
    private static (AnswerCode, string)? ValidateReplaced(ConvergentState state, List<Dot>? over)
    {
        if (over is null)
            return null;
        if (over.Count > MaxReplaced)
            return Invalid($"a change replaces at most {MaxReplaced} values, and this one names {over.Count}");
        return state.Seen.RangeCount < MaxReplaced || over.TrueForAll(dot => state.Seen.Has(dot))
            ? null
            : (AnswerCode.Busy, "this member has not yet received the values that the change replaces: try again, or use another member");
    }

    private static (AnswerCode, string) Invalid(string reason) => (AnswerCode.Invalid, reason);
}

/// <summary>The fields that every request of a gossip client begins with.</summary>
internal readonly ref struct GossipRequest
{
    public GossipFrame Kind { get; init; }

    /// <summary>Gets the full key: the primitive's kind and name, then the key within it.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    /// <summary>Gets the length of the prefix of <see cref="Key"/> that all keys of the primitive share.</summary>
    public int ScopeBytes { get; init; }

    /// <summary>Gets the wall-clock stamp for a write.</summary>
    public long Stamp { get; init; }
}

using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>
/// A long poll for changes to one gossip primitive. Each request gets one response, so a slow client receives only the current state of an
/// entry, and the member buffers nothing for it.
/// </summary>
/// <param name="scope">The prefix of all keys of the primitive.</param>
/// <param name="position">The position up to which the client has seen all changes.</param>
/// <param name="until">The monotonic time in microseconds at which an empty response shows that the member is still alive.</param>
internal sealed class GossipWatch(GossipConnection client, long id, byte[] scope, long position, long until)
{
    private const long BehindMicros = 100_000;
    private static readonly IComparer<byte[]> s_order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    private long _position = position;

    public GossipConnection Client => client;

    /// <summary>Gets the time at which the watch must be checked again even if nothing changes.</summary>
    public long Deadline { get; private set; } = until;

    /// <summary>Answers the watch if possible. Returns false if it keeps waiting.</summary>
    public bool TryAnswer(GossipGroups groups, Instant now)
    {
        if (client.Core is not { } core)
        {
            client.Refuse(id);
            return true;
        }
        if (client.IsBehind)
        {
            Deadline = now.Micros + BehindMicros;
            return false;
        }
        var changed = core.State.Changed;
        bool isLost = !changed.Has(_position);
        if (isLost)
        {
            changed.Begin();
            _position = changed.End;
        }
        while (_position < changed.End && !changed[_position].StartsWith(scope))
            _position++;
        if (!isLost && _position == changed.End && now.Micros < Deadline)
            return false;
        var answer = new ByteWriter(256);
        if (groups.TryRun(core, () => Write(core, isLost, answer)))
            client.Answer(id, w => w.Bytes(answer.Written));
        else
            client.Refuse(id);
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
        for (; _position < state.Changed.End && into.Length - start < core.Limits.AnswerBytes; _position++)
        {
            var key = state.Changed[_position];
            if (!key.StartsWith(scope) || !written.Add(key.ToArray()))
                continue;
            into.Sized(key[scope.Length..]);
            GossipRequests.WriteSiblings(state.Find(key), core.Limits, into);
        }
        into.PatchInt32(count, written.Count);
        into.PatchInt64(start, _position);
    }
}

using Quorate.Primitives.Convergent;

namespace Quorate.Typed.Gossip;

/// <summary>
/// A client waits for changes of one name. Each question has one answer: so a slow client hears of an entry once, as it is by then, and
/// this member keeps nothing for it.
/// </summary>
/// <param name="client">Who waits.</param>
/// <param name="id">The question's.</param>
/// <param name="scope">What all keys of that name begin with.</param>
/// <param name="position">Up to here it knows everything.</param>
/// <param name="until">Monotone micros: then it hears that nothing changed, and that this member still answers.</param>
internal sealed class GossipWatch(GossipConnection client, long id, byte[] scope, long position, long until)
{
    private const long BehindMicros = 100_000;
    private static readonly IComparer<byte[]> s_order = Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    private long _position = position;

    public GossipConnection Client => client;

    /// <summary>When it is to be looked at again though nothing changes.</summary>
    public long Until { get; private set; } = until;

    /// <summary>False: it goes on waiting.</summary>
    public bool TryAnswer(GossipGroups groups, Instant now)
    {
        if (client.Core is not { } core)
        {
            client.Refuse(id);
            return true;
        }
        if (client.IsBehind)
        {
            Until = now.Micros + BehindMicros;
            return false;
        }
        var changed = core.State.Changed;
        bool isLost = !changed.Has(_position);
        if (isLost)
        {
            changed.Begin();
            _position = changed.End;
        }
        while (_position < changed.End && !changed[_position].StartsWith(scope)) _position++;
        if (!isLost && _position == changed.End && now.Micros < Until) return false;
        var answer = new ByteWriter(256);
        if (groups.TryRun(core, () => Write(core, isLost, answer))) client.Answer(id, w => w.Bytes(answer.Written));
        else client.Refuse(id);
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
        var told = new SortedSet<byte[]>(s_order);
        for (; _position < state.Changed.End && into.Length - start < core.Limits.AnswerBytes; _position++)
        {
            var key = state.Changed[_position];
            if (!key.StartsWith(scope) || !told.Add(key.ToArray())) continue;
            into.Sized(key[scope.Length..]);
            GossipRequests.WriteSiblings(state.Find(key), core.Limits, into);
        }
        into.PatchInt32(count, told.Count);
        into.PatchInt64(start, _position);
    }
}

namespace Quorate.Primitives.Convergent;

/// <summary>Answers the requests of a <see cref="PullRound"/>. The answering replica keeps nothing between them.</summary>
internal static class PullAnswers
{
    public static bool IsRequest(GossipMessage kind) =>
        kind is GossipMessage.AskSummary or GossipMessage.AskLeafSums or GossipMessage.AskPage;

    /// <summary>Returns the answer of a member that does not have the group, or null if the message needs none.</summary>
    public static byte[]? Absent(ReadOnlySpan<byte> message)
    {
        var r = new ByteReader(message);
        return IsRequest((GossipMessage)r.Byte()) ? Begin(GossipMessage.Absent, r.UInt64(), 0).Written.ToArray() : null;
    }

    /// <summary>Returns the answer, or null if the request is malformed.</summary>
    public static ByteWriter? Answer(ConvergentCore core, PeerState peer, GossipMessage kind, ref ByteReader r)
    {
        ulong id = r.UInt64();
        var answer = kind switch
        {
            GossipMessage.AskSummary => Summary(core, peer, id, ref r),
            GossipMessage.AskLeafSums => LeafSums(core.State, id, r.Sized()),
            _ => Page(core, id, ref r),
        };
        return r.Ok ? answer : null;
    }

    private static ByteWriter Summary(ConvergentCore core, PeerState peer, ulong id, ref ByteReader r)
    {
        var state = core.State;
        peer.Observe(r.Int64());
        bool differs = r.UInt64() != state.Tree.Sum;
        var w = Begin(GossipMessage.Summary, id, state.Replica);
        w.Int64(state.Version);
        state.Seen.WriteRanges(w, core.Limits.ContextBytes);
        w.Bool(differs);
        for (int branch = 0; differs && branch < HashTree.Width; branch++)
            w.UInt64(state.Tree.Branch(branch));
        return w;
    }

    private static ByteWriter? LeafSums(ConvergentState state, ulong id, ReadOnlySpan<byte> branches)
    {
        if (branches.Length > HashTree.Width || branches.ContainsAnyExceptInRange((byte)0, (byte)(HashTree.Width - 1)))
            return null;
        var w = Begin(GossipMessage.LeafSums, id, state.Replica);
        foreach (byte branch in branches)
            for (int i = 0; i < HashTree.Width; i++)
                w.UInt64(state.Tree.Leaf(branch * HashTree.Width + i));
        return w;
    }

    private static ByteWriter? Page(ConvergentCore core, ulong id, ref ByteReader r)
    {
        if (PageRequest.Read(ref r) is not { } request)
            return null;
        var w = Begin(GossipMessage.Page, id, core.State.Replica);
        request.Answer(core.State, core.Limits, w);
        return w;
    }

    private static ByteWriter Begin(GossipMessage kind, ulong id, long replica)
    {
        var w = kind.Begin();
        w.UInt64(id);
        w.Int64(replica);
        return w;
    }
}

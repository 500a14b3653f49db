namespace Quorate.Protocols.Pbft;

/// <summary>Reports protocol state to operators, using the terms of the paper.</summary>
internal sealed partial class PbftCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        if (S.InactiveReason is { } aside) words.Says("aside", "why this member is inactive; it counts as faulty until it is replaced", aside);
        words.Is("view", "the view number within the electorate", (long)S.View.Number);
        words.Says("view.phase", "active, or pending during a view change", S.Active ? "active" : "pending");
        words.Is("primary", "the primary of this view", S.Primary.Id.Value);
        if (S.TurnEnds != long.MaxValue) words.Is("turn.end", "the slot at which the primary's turn ends", S.TurnEnds);
        words.Is("electorate", "the number of the configuration that votes", (long)S.Ruler.Number);
        words.Says("complaining", "members that want a view change, which starts when f + 1 do", Complaining());
        words.Says("caught", "protocol violations detected since startup, by member",
            string.Join(", ", S.Caught.Select(static c => $"{c.Key} ({c.Value})")) is { Length: > 0 } liars ? liars : "none");
        words.Is("stable", "the slot of the newest stable checkpoint, after which the window starts", S.Low);
        words.Is("window.end", "the last slot that may be voted on", High);
        words.Is("decided", "the slot up to which everything is decided here", S.Log.Last);
        words.Is("waiting", "envelopes received but not yet executed", S.Queues.Count);
        words.Is("timeout.ms", "the request timeout, which doubles with each failed view", S.Timeout / Instant.MicrosPerMilli);
        words.Is("log.begin", "the slot after which the log starts", S.Log.BeginIndex);
        words.Is("snapshot", "the slot of the certified snapshot offered to peers, or 0", S.Offered?.State.SnapshotSlot ?? 0);
    }

    private string Complaining()
    {
        var who = new List<byte>();
        if (S.Complains) who.Add(S.Self.Id.Value);
        foreach (var p in S.Peers)
            if (p.Said is { Complains: true }) who.Add(p.Who.Id.Value);
        who.Sort();
        return who.Count == 0 ? "none" : string.Join(", ", who);
    }
}

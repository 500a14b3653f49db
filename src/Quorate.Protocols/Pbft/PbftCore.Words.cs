namespace Quorate.Protocols.Pbft;

/// <summary>Reports protocol state to operators, using the terms of the paper.</summary>
internal sealed partial class PbftCore : ITellingCore
{
    public void Tell(CoreWords words)
    {
        if (S.Aside is { } aside) words.Says("aside", "why this member says nothing any more: it counts among those that may lie until it is replaced", aside);
        words.Is("view", "whose turn it is, counted within the electorate", (long)S.View.Number);
        words.Says("view.phase", "active, or pending while a new view is waited for", S.Active ? "active" : "pending");
        words.Is("primary", "who gives slots away in this view", S.Primary.Id.Value);
        if (S.TurnEnds != long.MaxValue) words.Is("turn.end", "the slot at which the primary's turn ends", S.TurnEnds);
        words.Is("electorate", "the number of the configuration that votes", (long)S.Ruler.Number);
        words.Says("complaining", "members that want another view; it comes when more do than may lie", Complaining());
        words.Says("caught", "members that were caught in a lie here since the start, and how often", string.Join(", ", S.Caught.Select(static c => $"{c.Key} ({c.Value})")) is { Length: > 0 } liars ? liars : "none");
        words.Is("stable", "the slot of the newest stable checkpoint: the window begins behind it", S.Low);
        words.Is("window.end", "the last slot that may be voted on", High);
        words.Is("decided", "the slot up to which everything is decided here", S.Log.Last);
        words.Is("waiting", "envelopes that are known here and not executed", S.Queues.Count);
        words.Is("timeout.ms", "how long the primary may let one wait: it doubles with each view that fails", S.Timeout / Instant.MicrosPerMilli);
        words.Is("log.begin", "the slot that the log begins behind", S.Log.BeginIndex);
        words.Is("snapshot", "the slot of the certified snapshot that others can take from here, 0 for none", S.Offered?.State.SnapshotSlot ?? 0);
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

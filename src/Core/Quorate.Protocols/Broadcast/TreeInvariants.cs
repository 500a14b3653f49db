namespace Quorate.Protocols.Broadcast;

/// <summary>The per-source state at the previous invariant check, used to validate transitions.</summary>
internal sealed class TreeShadow
{
    internal readonly (ulong Life, long Next)[] Seen = new (ulong, long)[256];
    internal int Checks;
}

/// <summary>Checks the local invariants listed in README.md. The simulator checks those that span members.</summary>
internal static class TreeInvariants
{
    public static void CheckLocal(TreeCore core, TreeShadow shadow)
    {
        var s = core.State;
        long kept = 0,
            early = 0;
        int count = 0;
        bool isWhole = shadow.Checks++ % 32 == 0; // sum the retained bytes only occasionally
        foreach (var flow in s.Flows)
        {
            ref var seen = ref shadow.Seen[flow.Source.Value];
            Invariant.That(
                flow.Incarnation > seen.Life || (flow.Incarnation == seen.Life && flow.Next >= seen.Next),
                "NeverBack",
                $"{flow.Source} fell from {seen} to {(flow.Incarnation, flow.Next)}"
            );
            seen = (flow.Incarnation, flow.Next);
            CheckFlow(s, flow);
            for (int i = 0; isWhole && i < flow.Kept.Count; i++)
                kept += flow.Kept[i].Bytes;
            foreach (var packet in flow.Early)
                early += packet.Bytes;
            count += flow.Kept.Count;
        }
        Invariant.That(!isWhole || kept == s.KeptBytes, "BoundedMemory", $"{kept} bytes kept, {s.KeptBytes} counted");
        Invariant.That(s.KeptBytes <= core.Options.KeepBytes, "BoundedMemory", $"{s.KeptBytes} bytes kept");
        Invariant.That(s.Own.Eager.Count <= core.Options.MaxDirect, "BoundedFan", $"{s.Self} sends to {s.Own.Eager}");
        Invariant.That(
            early == s.EarlyBytes && early <= core.Options.EarlyBytes,
            "BoundedMemory",
            $"{early} bytes came early, {s.EarlyBytes} counted"
        );
        Invariant.That(count == s.Order.Count, "BoundedMemory", $"{count} kept, {s.Order.Count} in their order");
        bool isIdle = count == 0 && s.Lacking.Count == 0 && s.ToAnnounce.IsEmpty;
        Invariant.That(isIdle == (core.NextWake == Instant.Never), "IdleIsQuiet", $"next wake {core.NextWake}, idle: {isIdle}");
    }

    private static void CheckFlow(TreeState s, TreeFlow flow)
    {
        Invariant.That(
            (flow.Eager | flow.ToAnnounce | flow.Holders | flow.Asked).IsWithin(s.Up),
            "LinkedOnly",
            $"{flow.Source}: eager {flow.Eager}, owed {flow.ToAnnounce}, holders {flow.Holders}, asked {flow.Asked}, linked {s.Up}"
        );
        Invariant.That(
            flow.ToAnnounce.IsWithin(s.ToAnnounce),
            "NobodyForgotten",
            $"{flow.Source}: {flow.ToAnnounce} are owed, {s.ToAnnounce} will be told"
        );
        Invariant.That(
            flow.HasGap == s.Lacking.Contains(flow) && flow.HasGap == (flow.GraftAt != Instant.Never),
            "MissingIsAskedFor",
            $"{flow.Source} at {flow.Next}, top {flow.Top}, {flow.Early.Count} early, asked at {flow.GraftAt}"
        );
        long last = flow.Next;
        foreach (var packet in flow.Early)
        {
            Invariant.That(packet.Number > last, "InOrder", $"{flow.Source}: message {packet.Number} is buffered after {last}");
            last = packet.Number;
        }
    }
}

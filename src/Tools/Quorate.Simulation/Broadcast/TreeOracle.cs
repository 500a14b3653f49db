using Quorate.Protocols.Broadcast;

namespace Quorate.Simulation.Broadcast;

/// <summary>Records publications and link states, and checks deliveries against the guarantees in the README.md of Broadcast.</summary>
internal sealed class TreeOracle(TreeWorld world)
{
    private readonly Dictionary<(ReplicaId Source, ulong Life, long Number), (byte[] Payload, long At)> _published = [];
    private readonly Dictionary<(ReplicaId By, int Run, ReplicaId Source), (ulong Life, long Number)> _last = [];
    private readonly HashSet<(ReplicaId By, int Run, ReplicaId Source, ulong Life, long Number)> _delivered = [];

    public long Deliveries { get; private set; }

    /// <summary>The number of messages that were reported to receivers as missed.</summary>
    public long Missed { get; private set; }

    /// <summary>The highest delivery latency since this property was last reset.</summary>
    public double LongestMillis { get; set; }

    public void Published(TreeNode by, ulong life, long number, byte[] payload)
    {
        if (!_published.TryAdd((by.Id, life, number), (payload, world.Schedule.NowMicros)))
            throw new BreachException("NamedOnce", $"{by.Id} published {life}.{number} a second time");
        if (world.IsVerbose)
            world.Log(by, $"publishes {life}.{number}");
        int run = by.Run;
        long at = world.Schedule.NowMicros;
        world.Schedule.After(TreeWorld.ArrivesWithinMicros, () => CheckArrival(by, run, life, number, at));
    }

    public void Delivered(TreeNode to, in TreeDelivery d)
    {
        Deliveries++;
        Missed += d.Missed;
        world.Trace.Add(world.Schedule.NowMicros, to.Id.Value, d.Source.Value, d.Number);
        if (world.IsVerbose)
            world.Log(to, $"has {d.Source} {d.Incarnation}.{d.Number}{(d.Missed > 0 ? $", {d.Missed} missed" : "")}");
        if (!_published.TryGetValue((d.Source, d.Incarnation, d.Number), out var said) || !d.Payload.Span.SequenceEqual(said.Payload))
            throw new BreachException(
                "AsPublished",
                $"{to.Id} received {d.Source} {d.Incarnation}.{d.Number}, which was never published with that payload"
            );
        LongestMillis = Math.Max(LongestMillis, (world.Schedule.NowMicros - said.At) / 1_000.0);
        if (d.Source == to.Id)
            throw new BreachException("ToOthersOnly", $"{to.Id} received its own message {d.Number}");
        if (!_delivered.Add((to.Id, to.Run, d.Source, d.Incarnation, d.Number)))
            throw new BreachException("AtMostOnce", $"{to.Id} received {d.Source} {d.Incarnation}.{d.Number} twice");
        var key = (to.Id, to.Run, d.Source);
        if (_last.TryGetValue(key, out var last))
        {
            if (d.Incarnation < last.Life || (d.Incarnation == last.Life && d.Number < last.Number))
                throw new BreachException(
                    "InOrder",
                    $"{to.Id} received {d.Source} {d.Incarnation}.{d.Number} after {last.Life}.{last.Number}"
                );
            if (d.Incarnation == last.Life && d.Missed != d.Number - last.Number - 1)
                throw new BreachException(
                    "GapsAreSaid",
                    $"{to.Id} reported {d.Missed} missed messages between {d.Source} {last.Number} and {d.Number}"
                );
        }
        _last[key] = (d.Incarnation, d.Number);
    }

    /// <summary>Checks that the message reached every node that stayed connected to its source, directly or indirectly.</summary>
    private void CheckArrival(TreeNode source, int run, ulong life, long number, long at)
    {
        if (source.Run != run || source.Core.Incarnation != life)
            return; // a source's last messages may be lost when it restarts
        long since = at - TreeWorld.SettledMicros;
        if (source.SoundSince > since)
            return;
        var reached = new HashSet<ReplicaId> { source.Id };
        var next = new Queue<TreeNode>([source]);
        while (next.TryDequeue(out var node))
        {
            foreach (var other in world.Nodes)
            {
                if (other.SoundSince > since || reached.Contains(other.Id))
                    continue;
                if (world.LinkOf(node, other.Id).SoundSince > since || world.LinkOf(other, node.Id).SoundSince > since)
                    continue;
                reached.Add(other.Id);
                next.Enqueue(other);
                if (!_delivered.Contains((other.Id, other.Run, source.Id, life, number)))
                    throw new BreachException(
                        "EverythingArrives",
                        $"{other.Id} stayed connected but did not receive {source.Id} {life}.{number}"
                    );
            }
        }
    }
}

namespace Quorate.Protocols.Tests.Paxos;

/// <summary>Runs single-decree Paxos with random losses, duplicates, reordering and crashes, and then requires a decision.</summary>
internal static class RandomPaxosSchedule
{
    public static void Run(ulong seed)
    {
        var chance = new Prng(seed);
        var cluster = new PaxosCluster(chance.Chance(0.7) ? 3 : 5, seed);
        double loss = chance.Chance(0.5) ? 0.15 : 0.02;
        double duplicate = chance.Chance(0.5) ? 0.15 : 0;
        double crash = chance.Chance(0.6) ? 0.04 : 0;
        for (int step = 0; step < 220; step++)
            Step(cluster, ref chance, loss, duplicate, crash);
        cluster.MustDecide();
    }

    private static void Step(PaxosCluster cluster, ref Prng chance, double loss, double duplicate, double crash)
    {
        cluster.Cores.NowMicros += chance.Below(8_000);
        int node = 1 + (int)chance.Below(cluster.Cores.Count);
        if (chance.Chance(crash))
        {
            if (cluster.Cores.IsUp(node))
                cluster.Cores.Crash(node);
            else
                cluster.Cores.Start(node);
        }
        else if (chance.Chance(0.05) && cluster.Cores.IsUp(node))
            cluster.Propose(node, "v" + (cluster.Proposals + 1));
        else if (chance.Chance(0.3))
            cluster.Cores.Complete(node, all: false);
        else if (chance.Chance(0.15))
            cluster.Cores.Wake(node);
        else if (cluster.Cores.InFlight.Count > 0)
        {
            // Takes the newest message or any other, because an old one may arrive arbitrarily late.
            var message = cluster.Cores.InFlight[
                chance.Chance(0.5) ? cluster.Cores.InFlight.Count - 1 : (int)chance.Below(cluster.Cores.InFlight.Count)
            ];
            if (chance.Chance(loss))
                cluster.Cores.Drop(f => f == message);
            else
                cluster.Cores.Arrive(message, keep: chance.Chance(duplicate));
        }
    }
}

namespace Quorate.Simulation.Faults;

/// <summary>
/// Link faults beyond a plain partition: non-transitive partitions, flapping links, and links that fail in one order and recover in
/// another.
/// </summary>
internal abstract partial class FaultSchedule<TMachine>
{
    private void ArrangeLinks()
    {
        Every(plan.PartialPartition, FaultKind.PartialPartition, SplitTwo);
        Every(plan.Flap, FaultKind.FlappingLink, Flap);
        Every(plan.Swizzle, FaultKind.Swizzle, Swizzle);
    }

    // Each of the two may consider the other one failed, while all other members see no problem.
    private bool SplitTwo()
    {
        var (a, b) = (EndpointOf(AnyMachine()), EndpointOf(AnyMachine()));
        if (a == b || Machines.Count < 3)
            return false;
        long until = 20_000 + Random.Below(plan.Pace * 900_000);
        foreach (var (from, to) in ((int, int)[])[(a, b), (b, a)])
        {
            Block(from, to);
            Later(until, () => Unblock(from, to));
        }
        return true;
    }

    // The link stays up or down for about one heartbeat interval or election timeout at a time.
    private bool Flap()
    {
        int from = AnyEndpoint(),
            to = AnyEndpoint(),
            times = 4 + (int)Random.Below(16);
        if (from == to)
            return false;
        bool both = Random.Chance(0.5);
        long at = 0;
        for (int i = 0; i < times; i++)
        {
            long begins = at += 1_000 + Random.Below(plan.Pace * 40_000),
                ends = at += 1_000 + Random.Below(plan.Pace * 60_000);
            BlockBetween(from, to, begins, ends);
            if (both)
                BlockBetween(to, from, begins, ends);
        }
        return true;
    }

    private bool Swizzle()
    {
        var links = new List<(int From, int To)>();
        for (int a = FirstEndpoint; a < FirstEndpoint + Endpoints; a++)
        for (int b = FirstEndpoint; b < FirstEndpoint + Endpoints; b++)
            if (a != b && Random.Chance(0.5))
                links.Add((a, b));
        if (links.Count == 0)
            return false;
        long at = 0;
        Shuffle(links);
        foreach (var (from, to) in links)
        {
            at += Random.Below(plan.Pace * 20_000);
            Later(at, () =>
            {
                if (!Healed)
                    Block(from, to);
            });
        }
        Shuffle(links);
        foreach (var (from, to) in links)
        {
            at += Random.Below(plan.Pace * 40_000);
            Later(at, () => Unblock(from, to));
        }
        return true;
    }

    private void BlockBetween(int from, int to, long begins, long ends)
    {
        Later(begins, () =>
        {
            if (Healed)
                return;
            Block(from, to);
            Later(ends - begins, () => Unblock(from, to));
        });
    }

    private void Shuffle(List<(int From, int To)> links)
    {
        for (int i = links.Count - 1; i > 0; i--)
        {
            int other = (int)Random.Below(i + 1);
            (links[i], links[other]) = (links[other], links[i]);
        }
    }
}

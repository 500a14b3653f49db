namespace Quorate.Simulation.Faults;

/// <summary>
/// Injects link faults beyond a plain partition: non-transitive partitions, flapping links, and links that fail in one order and recover in
/// another.
/// </summary>
internal sealed class LinkFaults<TMachine>(FaultSchedule<TMachine> faults)
    where TMachine : SimMachine
{
    public void Arrange()
    {
        faults.Every(faults.Plan.PartialPartition, FaultKind.PartialPartition, SplitTwo);
        faults.Every(faults.Plan.Flap, FaultKind.FlappingLink, Flap);
        faults.Every(faults.Plan.Swizzle, FaultKind.Swizzle, Swizzle);
    }

    // Each of the two may consider the other one failed, while all other members see no problem.
    private bool SplitTwo()
    {
        var (a, b) = (faults.EndpointOf(faults.AnyMachine()), faults.EndpointOf(faults.AnyMachine()));
        if (a == b || faults.Machines.Count < 3)
            return false;
        long until = 20_000 + faults.Random.Below(faults.Plan.Pace * 900_000);
        foreach (var (from, to) in ((int, int)[])[(a, b), (b, a)])
        {
            faults.Block(from, to);
            faults.Later(until, () => faults.Unblock(from, to));
        }
        return true;
    }

    // The link stays up or down for about one heartbeat interval or election timeout at a time.
    private bool Flap()
    {
        int from = faults.AnyEndpoint(),
            to = faults.AnyEndpoint(),
            times = 4 + (int)faults.Random.Below(16);
        if (from == to)
            return false;
        bool both = faults.Random.Chance(0.5);
        long at = 0;
        for (int i = 0; i < times; i++)
        {
            long begins = at += 1_000 + faults.Random.Below(faults.Plan.Pace * 40_000),
                ends = at += 1_000 + faults.Random.Below(faults.Plan.Pace * 60_000);
            BlockBetween(from, to, begins, ends);
            if (both)
                BlockBetween(to, from, begins, ends);
        }
        return true;
    }

    private bool Swizzle()
    {
        var links = new List<(int From, int To)>();
        for (int a = faults.FirstEndpoint; a < faults.FirstEndpoint + faults.Endpoints; a++)
        for (int b = faults.FirstEndpoint; b < faults.FirstEndpoint + faults.Endpoints; b++)
            if (a != b && faults.Random.Chance(0.5))
                links.Add((a, b));
        if (links.Count == 0)
            return false;
        long at = 0;
        Shuffle(links);
        foreach (var (from, to) in links)
        {
            at += faults.Random.Below(faults.Plan.Pace * 20_000);
            faults.Later(at, () =>
            {
                if (!faults.Healed)
                    faults.Block(from, to);
            });
        }
        Shuffle(links);
        foreach (var (from, to) in links)
        {
            at += faults.Random.Below(faults.Plan.Pace * 40_000);
            faults.Later(at, () => faults.Unblock(from, to));
        }
        return true;
    }

    private void BlockBetween(int from, int to, long begins, long ends)
    {
        faults.Later(begins, () =>
        {
            if (faults.Healed)
                return;
            faults.Block(from, to);
            faults.Later(ends - begins, () => faults.Unblock(from, to));
        });
    }

    private void Shuffle(List<(int From, int To)> links)
    {
        for (int i = links.Count - 1; i > 0; i--)
        {
            int other = (int)faults.Random.Below(i + 1);
            (links[i], links[other]) = (links[other], links[i]);
        }
    }
}

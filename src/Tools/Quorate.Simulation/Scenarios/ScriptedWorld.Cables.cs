using Quorate.Simulation.Network;

namespace Quorate.Simulation.Scenarios;

/// <summary>Network commands: cutting, blocking, slowing and partitioning links.</summary>
internal sealed partial class ScriptedWorld
{
    private bool RunNetworkCommand(string verb, CommandTokens tokens)
    {
        switch (verb)
        {
            case "cut":
                Fabric.Cut(MachineOf(tokens.Next()), MachineOf(tokens.Next()));
                return true;
            case "block" or "unblock":
                foreach (var (from, to) in LinksOf(tokens.Next("a link")))
                {
                    if (verb == "block")
                        Fabric.Block(from, to);
                    else
                        Fabric.Unblock(from, to);
                }
                return true;
            case "slow":
                var links = LinksOf(tokens.Next("a link"));
                long micros = tokens.Micros();
                foreach (var (from, to) in links)
                    Fabric.Slow(from, to, new Delay(micros, 1));
                return true;
            case "partition":
                Partition([
                    .. tokens
                        .Next("a list of sides")
                        .Trim('{', '}')
                        .Split('|')
                        .Select(s => s.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(MachineOf).ToArray()),
                ]);
                return true;
            case "isolate":
                var inside = tokens.Rest().ConvertAll(MachineOf).ToArray();
                Partition([
                    inside,
                    [.. _members.Values.Select(m => m.Network.Number).Concat(_clients.Values.Select(c => c.Machine)).Except(inside)],
                ]);
                return true;
            case "heal":
                Fabric.Heal();
                return true;
            default:
                return false;
        }
    }

    /// <summary>Parses a link: <c>n1-&gt;n2</c> is one direction, and <c>n1-n2</c> is both.</summary>
    private (int From, int To)[] LinksOf(string link)
    {
        bool one = link.Contains("->", StringComparison.Ordinal);
        string[] ends = link.Split(one ? "->" : "-");
        if (ends.Length != 2)
            throw new ScenarioException($"'{link}' is not a link; write n1-n2 or n1->n2");
        int a = MachineOf(ends[0]),
            b = MachineOf(ends[1]);
        return one ? [(a, b)] : [(a, b), (b, a)];
    }

    /// <summary>Blocks all traffic between different sides. Machines on no side are unaffected.</summary>
    private void Partition(int[][] sides)
    {
        foreach (int[] side in sides)
        foreach (int[] other in sides)
        {
            if (ReferenceEquals(side, other))
                continue;
            foreach (int from in side)
            foreach (int to in other)
                Fabric.Block(from, to);
        }
    }
}

using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Simulation.Convergent;

/// <summary>The clients of one member: they write, remove, add and read through the product's request path.</summary>
internal sealed class ConvergentUser(ConvergentNode node, ConvergentOracle oracle, ulong seed)
{
    public const int MaxValueBytes = 400;

    private const int HotEntries = 6;

    private Prng _random = new(seed);

    public void Act()
    {
        if (!_random.Chance(0.25))
            return;
        if (_random.Chance(0.3))
            Count((int)_random.Below(oracle.Counters.Count));
        else
            Change(oracle.Entries[(int)_random.Below(_random.Chance(0.5) ? HotEntries : oracle.Entries.Count)]);
    }

    private void Count(int counter)
    {
        long amount = _random.Between(counter == ConvergentOracle.Rising ? 1 : -2, 10);
        var arguments = new ByteWriter();
        arguments.Int64(amount);
        if (node.Execute(GossipFrame.Add, oracle.Counters[counter], arguments) is not null)
            oracle.Counted(node, counter, amount);
        byte[] answer = node.Execute(GossipFrame.Read, oracle.Counters[ConvergentOracle.Rising], new ByteWriter())!;
        oracle.CheckRising(node, new ByteReader(answer).Sized());
    }

    private void Change(byte[] key)
    {
        bool removes = _random.Chance(0.3),
            isBlind = !removes && _random.Chance(0.3); // a blind write leaves the other siblings
        var before = Sibling.DotsOf(node.State.Find(key));
        var arguments = new ByteWriter();
        if (!removes)
            arguments.Sized(new byte[_random.Below(MaxValueBytes)]);
        arguments.Bool(isBlind);
        arguments.Int32(0);
        if (node.Execute(removes ? GossipFrame.Remove : GossipFrame.Write, key, arguments) is null)
            return;
        var last = new Dot(node.State.Replica, node.State.Seen.LastOf(node.State.Replica));
        if (!removes)
            oracle.Wrote(node, last);
        if (!isBlind)
            oracle.Removed(node, before);
        node.TraceLine(
            $"{(removes ? "removes" : $"writes {last} to")} {Convert.ToHexString(key)}, over {(isBlind ? 0 : before.Count)} siblings"
        );
    }
}

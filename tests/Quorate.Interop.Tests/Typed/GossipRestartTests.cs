using System.Globalization;

namespace Quorate.Interop.Tests.Typed;

/// <summary>The promises and limits of docs/build/gossip.md, on real processes.</summary>
public sealed class GossipRestartTests
{
    private const string Group = "presence";

    [Fact]
    public void A_rolling_restart_loses_nothing()
    {
        const int Additions = 200;
        int entries = Amounts.Full ? 25_000 : 5_000; // of 4 KB each
        using var members = ProcessCluster.Start(3);
        Create(members);
        Fill(members[0], entries);
        foreach (var member in members.Members)
            Wait.Until(() => Count(member) == entries, $"member {member.Id} has all entries");
        foreach (var member in members.Members)
        {
            using (var wire = GossipWire.Connect(member, Group))
                for (int i = 0; i < Additions; i++)
                    Assert.Equal(GossipWire.Done, wire.Add(1).Code);
            Assert.Equal(0, member.Stop(30));
            member.Start();
            Wait.Until(() => member.ReadyLine is not null, $"member {member.Id} is ready");
            using var restarted = GossipWire.Connect(member, Group);
            Assert.Equal(member.Id * Additions, restarted.Add(0).Value);
            Assert.Equal(entries, restarted.Count());
        }
    }

    [Fact]
    public void A_member_that_restarts_without_a_quorum_serves_the_group_and_enforces_its_limits()
    {
        using var members = ProcessCluster.Start(3);
        Create(members);
        GossipWire.Connect(members[0], Group).Dispose();
        Assert.Equal(0, members[0].Stop(30));
        members[1].Kill();
        members[2].Kill();
        members[0].Start();
        using var alone = GossipWire.Connect(members[0], Group);
        Assert.Equal((GossipWire.Done, long.MaxValue), alone.Add(long.MaxValue));
        Assert.Equal(GossipWire.Invalid, alone.Add(1).Code);
        Assert.Equal((GossipWire.Done, GossipWire.Invalid), (alone.Put("large", 1_048_567), alone.Put("large", 1_048_568)));
        Assert.Equal((GossipWire.Done, GossipWire.Invalid), (alone.Put(new string('k', 4_093), 1), alone.Put(new string('k', 4_094), 1)));

        members[1].Start();
        members[0].WaitUntilServing();
        Wait.Until(() => Count(members[1]) == 2, "what was written without a quorum reaches the next member");
        Assert.Equal(2, alone.Count());
    }

    private static void Create(ProcessCluster members)
    {
        var (code, output, error) = TestedCommand.Run("groups", "create", Group, "--protocol", "gossip", "--servers", members.Servers);
        Assert.True(code == 0, output + error + members.Output());
    }

    private static void Fill(ClusterMember member, int entries)
    {
        const int Batch = 100;
        using var wire = GossipWire.Connect(member, Group);
        for (int first = 0; first < entries; first += Batch)
        {
            for (int i = 0; i < Batch; i++)
                wire.SendPut((first + i).ToString(CultureInfo.InvariantCulture), 4_000);
            for (int i = 0; i < Batch; i++)
                Assert.Equal(GossipWire.Done, wire.Receive().Code);
        }
    }

    private static int Count(ClusterMember member)
    {
        using var wire = GossipWire.Connect(member, Group);
        return wire.Count();
    }
}

using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>
/// Measures an otherwise idle group of three, in which a message takes 30 to 60 microseconds and a sync takes 100 to 150.
/// </summary>
public class TotemTimingTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(true, 200)]
    [InlineData(false, 400)]
    public void A_crashed_token_holder_is_replaced_in_time(bool linksReset, int maxMillis)
    {
        for (int holder = 1; holder <= 3; holder++)
        {
            var cluster = new Cluster();
            cluster.Write(holder); // the token stays at the last writer
            ulong epoch = cluster[holder].Core.State.Epoch;
            cluster.Crash(cluster[holder], notifyChance: linksReset ? 1 : 0, notifyMicros: 5_000);
            var others = cluster.Nodes.FindAll(node => node.Up);
            long micros = cluster.RunUntil(() => others.TrueForAll(n => n.Core.IsOpen && n.Core.State.Epoch > epoch), intervalMicros: 10);
            output.WriteLine($"n{holder}, {(linksReset ? "links reset" : "silent")}: {micros / 1000.0} ms");
            Assert.InRange(micros, 0, maxMillis * 1000L);
            cluster.Write(others[0].Id.Value);
        }
    }

    [Fact]
    public void A_write_at_the_token_holder_takes_one_round_trip_and_one_sync()
    {
        var cluster = new Cluster();
        cluster.Write(1);
        cluster.RunFor(2_000);
        long atHolder = cluster.Write(1);
        long elsewhere = cluster.Write(2);
        output.WriteLine($"at the holder {atHolder} us, elsewhere {elsewhere} us");
        Assert.InRange(atHolder, 1, 300);
        Assert.InRange(elsewhere, 1, 500);
    }

    [Fact]
    public void An_idle_group_sends_few_messages_and_writes_nothing()
    {
        var cluster = new Cluster();
        cluster.Write(1);
        cluster.RunFor(1_000_000);
        long before = cluster.SentMessages;
        cluster.RunFor(1_000_000);
        output.WriteLine($"{cluster.SentMessages - before} messages in an idle second");
        Assert.InRange(cluster.SentMessages - before, 1, 60);
        Assert.All(cluster.Nodes, node => Assert.Equal(0, node.Pending));
        Assert.Equal(RingPhase.Operational, cluster[1].Core.Ring.State.Phase);
    }

    private sealed class Cluster : TimedCluster<TotemNode>, ITotemEnvironment, ITotemWitness
    {
        private long _proposals;

        public Cluster()
            : base(seed: 7, new TotemCodec(), new ClusterConditions(DelayMicros: (30, 60), SyncMicros: (100, 150)))
        {
            Invariants = new TotemGlobalInvariants(this);
            Form(3, (id, directory) => new TotemNode(id, directory, new TotemOptions(), this));
            RunFor(1_000_000);
        }

        public TotemGlobalInvariants Invariants { get; }

        /// <summary>Proposes a command at a member, and returns the microseconds until that member delivers it.</summary>
        public long Write(int member)
        {
            long before = this[member].Delivered;
            Propose(this[member], new Proposal(++_proposals, ProposalKind.Command, Payload.Of(BitConverter.GetBytes(_proposals))));
            return RunUntil(() => this[member].Delivered > before, intervalMicros: 10);
        }

        protected override void OnSend(LogNode from, ReplicaId to, ProtocolMessage message) =>
            Invariants.OnSend(from.Id, from.Directory, message);
    }
}

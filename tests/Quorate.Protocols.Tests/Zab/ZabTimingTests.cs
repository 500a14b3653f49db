using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>Measures an otherwise idle group of three, in which a message takes 0.2 to 3 ms and a sync takes 0.1 to 2 ms.</summary>
public class ZabTimingTests(ITestOutputHelper output)
{
    /// <summary>The requirement is 300 ms. A reset link starts the election immediately.</summary>
    [Theory]
    [InlineData(ElectionKind.Fast, true, 120)]
    [InlineData(ElectionKind.Leader, true, 300)]
    [InlineData(ElectionKind.Auth, true, 120)]
    [InlineData(ElectionKind.Fast, false, 300)]
    public void A_crashed_leader_is_replaced_in_time(object election, bool linksReset, int maxMillis)
    {
        long[] times = [.. Enumerable.Range(0, 100).Select(seed => TimeToReplace((ulong)seed, (ElectionKind)election, linksReset)).Order()];
        output.WriteLine($"{election}: median {times[50] / 1000.0} ms, maximum {times[^1] / 1000.0} ms");
        Assert.InRange(times[^1], 0, maxMillis * 1000L);
    }

    private static long TimeToReplace(ulong seed, ElectionKind election, bool linksReset)
    {
        var cluster = new Cluster(seed, election);
        cluster.RunFor(1_000_000);
        Assert.NotNull(cluster.Leader);
        cluster.Crash(cluster.Leader, notifyChance: linksReset ? 1 : 0, notifyMicros: 1_000);
        return cluster.RunUntil(() => cluster.Leader is not null, intervalMicros: 500);
    }

    private sealed class Cluster : TimedCluster<ZabNode>, IZabEnvironment, IZabWitness
    {
        public Cluster(ulong seed, ElectionKind election)
            : base(seed, new ZabCodec(), new ClusterConditions(DelayMicros: (200, 3_000), SyncMicros: (100, 2_000)))
        {
            Invariants = new ZabGlobalInvariants(this);
            Form(3, (id, directory) => new ZabNode(id, directory, new ZabOptions { Election = election }, this));
        }

        public ZabGlobalInvariants Invariants { get; }

        public ZabNode? Leader => Nodes.Find(node => node.Up && node.Core.State.IsEstablished);

        public bool Counts(ReadOnlySpan<byte> command) => true;

        public IElection? Oracle(ReplicaId id) => null;

        public LogMap? LogOfLeader(ulong epoch) =>
            Nodes.Find(node => node is { Up: true, Core.State.Role: Role.Leader } && node.Core.State.Accepted == epoch)?.Core.State.Log;

        protected override void OnSend(LogNode from, ReplicaId to, ProtocolMessage message) =>
            Invariants.OnSend(from.Id, from.Directory, to, message);
    }
}

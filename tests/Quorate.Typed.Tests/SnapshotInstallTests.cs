using Quorate.Runtime.Replica;
using Quorate.Typed.Tests.Support;

namespace Quorate.Typed.Tests;

public sealed class SnapshotInstallTests
{
    [Fact, Trait("Tier", "Slow")]
    public void A_turn_restores_only_part_of_a_snapshot_however_often_the_replica_is_polled()
    {
        var cluster = new TypedCluster(3);
        var (away, writer) = (cluster.Follower, cluster.Connect(cluster.Leader));
        var others = cluster.Members.FindAll(member => member != away);
        others.ForEach(other => cluster.Network.Hold(away.Peers, other.Peers));
        others.ForEach(other => cluster.Network.Cut(away.Peers, other.Peers));
        cluster.Network.Until(() => !away.Member.Sessions.Serving);
        for (int i = 1; i <= 400; i++)
            writer.Changed(i, "large", ($"k{i % 30}", new string('x', 100_000)));
        others.ForEach(other => cluster.Network.Release(away.Peers, other.Peers));
        cluster.Network.Until(() => away.Lines.Exists(static line => line.Contains("installing a snapshot", StringComparison.Ordinal)));
        long before = away.Machine.Store.EncodedBytes;

        for (int poll = 0; poll < 4; poll++)
            away.Poll(cluster.Network.Now);

        Assert.InRange(away.Machine.Store.EncodedBytes - before, 0, away.Member.Meter.Share / 2);
        cluster.Network.Until(() => away.Machine.Digest == cluster.Leader.Machine.Digest);
    }
}

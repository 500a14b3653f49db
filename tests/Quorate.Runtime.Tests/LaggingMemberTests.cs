using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests a PBFT member that lags far behind and verifies signatures slowly.</summary>
public class LaggingMemberTests
{
    private const int Window = 16,
        Others = 3;

    /// <summary>
    /// 1. The member requests decisions.
    /// 2. They wait for verification, and the member keeps repeating its request.
    /// 3. The other members keep deciding.
    /// </summary>
    [Fact]
    [Trait("Tier", "Slow")]
    public void A_lagging_member_queues_only_the_messages_that_it_needs_for_verification()
    {
        var cluster = new PbftCluster();
        var (client, late) = (cluster.OpenSession(), cluster[4]);
        late.Endpoint.Stopped = true;
        cluster.Network.Run(11_000); // the others close its links, so no message waits in them
        for (int i = 0; i < 12 * Window; i++)
            client.Create($"/before-{i}", []);
        late.Endpoint.Stopped = false;
        long applied = late.Member.Sessions.AppliedIndex;
        cluster.Network.Until(() => late.Member.Sessions.AppliedIndex > applied);
        late.DelaysSignatures = true;
        cluster.Network.Run(3_000);
        Assert.InRange(late.Unverified.OfType<Decisions>().Sum(static m => m.Entries.Length), 1, Others * Window);

        late.DelaysSignatures = false;
        cluster.Network.Until(() => late.Member.Sessions.AppliedIndex == cluster[1].Member.Sessions.AppliedIndex);
        late.DelaysSignatures = true;
        for (int i = 0; i < 12 * Window; i++)
            client.Create($"/meanwhile-{i}", []);
        Assert.InRange(late.Unverified.Count(static m => m is Signed<Commit>), 1, Others * 2 * Window);

        late.DelaysSignatures = false;
        cluster.Network.Until(() => late.Member.Sessions.AppliedIndex == cluster[1].Member.Sessions.AppliedIndex);
    }

    /// <summary>
    /// A member is replaced several times before the first snapshot. The last replacement still needs the voters of the first slot.
    /// </summary>
    [Fact]
    public void A_joining_member_is_told_every_electorate()
    {
        var cluster = new PbftCluster();
        cluster[4].Endpoint.Stopped = true;
        var hosts = cluster.Members.Take(3).Select(static m => (CertifiedHost)m.Member.Host!).ToList();
        for (uint change = 1; change <= 4; change++)
        {
            var next = new ConfiguredMember(new ReplicaId(4), 1000 + change, true, "m4:1", Key: cluster.KeyIssuer.New());
            foreach (var member in cluster.Members.Take(2))
                member.Member.Approve(next, default, static (failure, why) => Assert.True(failure is null, why));
            cluster.Network.Until(() => hosts.TrueForAll(h => ((PbftCore)h.Core).State.Electorate.Number == change));
        }
        Assert.All(hosts, static host => Assert.Equal([0U, 1, 2, 3, 4], host.Describe().Later.Select(static e => e.Number)));
    }
}

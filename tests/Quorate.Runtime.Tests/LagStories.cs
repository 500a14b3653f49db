using Quorate.Protocols.Pbft;
using Quorate.Runtime.Certified;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>A member of a group with keys that is far behind, and whose processors are slow.</summary>
public class LagStories
{
    private const int Window = 16,
        Others = 3;

    /// <summary>1 It asks for decisions. 2 They wait to be verified, and it asks again and again. 3 The others go on deciding.</summary>
    [Fact]
    public void What_waits_to_be_verified_is_only_what_brings_it_forward()
    {
        var stage = new KeyedStage();
        var (client, late) = (stage.Welcome(), stage[4]);
        late.Endpoint.Stopped = true;
        stage.Network.Run(11_000); // the others give its links up, so nothing waits in them
        for (int i = 0; i < 12 * Window; i++)
            client.Create($"/before-{i}", []);
        late.Endpoint.Stopped = false;
        long applied = late.Member.Sessions.AppliedIndex;
        stage.Network.Until(() => late.Member.Sessions.AppliedIndex > applied);
        late.SignaturesWait = true;
        stage.Network.Run(3_000);
        Assert.InRange(late.Unverified.OfType<Decisions>().Sum(static m => m.Entries.Length), 1, Others * Window);

        late.SignaturesWait = false;
        stage.Network.Until(() => late.Member.Sessions.AppliedIndex == stage[1].Member.Sessions.AppliedIndex);
        late.SignaturesWait = true;
        for (int i = 0; i < 12 * Window; i++)
            client.Create($"/meanwhile-{i}", []);
        Assert.InRange(late.Unverified.Count(static m => m is Signed<Commit>), 1, Others * 2 * Window);

        late.SignaturesWait = false;
        stage.Network.Until(() => late.Member.Sessions.AppliedIndex == stage[1].Member.Sessions.AppliedIndex);
    }

    /// <summary>1 A member is replaced for the third time. 2 There is no snapshot yet. 3 It needs the voters of the first slot.</summary>
    [Fact]
    public void Who_joins_is_told_of_every_electorate()
    {
        var stage = new KeyedStage();
        stage[4].Endpoint.Stopped = true;
        var hosts = stage.Members.Take(3).Select(static m => (CertifiedHost)m.Member.Host!).ToList();
        for (uint change = 1; change <= 4; change++)
        {
            var next = new ConfiguredMember(new ReplicaId(4), 1000 + change, true, "m4:1", Key: stage.Mint.New());
            foreach (var host in hosts.Take(2))
                host.Approve(next, default, static (isTaken, why) => Assert.True(isTaken, why));
            stage.Network.Until(() => hosts.TrueForAll(h => ((PbftCore)h.Core).State.Electorate.Number == change));
        }
        Assert.All(hosts, static host => Assert.Equal([0U, 1, 2, 3, 4], host.Describe().Later.Select(static e => e.Number)));
    }
}

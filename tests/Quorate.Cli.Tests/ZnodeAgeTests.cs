using Quorate.Shell;
using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests;

/// <summary>Tests that a member keeps the ages of TTL nodes in its data directory (zookeeper.md §2.3).</summary>
[Trait("Tier", "Slow")]
public sealed class ZnodeAgeTests
{
    [Fact]
    public async Task A_restart_keeps_the_age_of_a_TTL_node()
    {
        await using var cluster = new EmbeddedCluster();
        var options = cluster.Options("data");
        var member = cluster.Start(options);
        await member.Serving;
        long zxid = CreateTtlNode(member);
        Task<long> AgeAsync() => member.QueryAsync(running => running.Sessions.Ages.AgeOf(zxid));
        await cluster.WaitUntilAsync(async () => await AgeAsync() > 500);
        await member.ZnodeAges.SaveAsync();
        await member.DisposeAsync();

        member = cluster.Start(options);
        await member.Serving;
        await cluster.WaitUntilAsync(() =>
            member.QueryAsync(running => running.Sessions.Ages.AgeOf(zxid) > 400 + running.Sessions.Time.TimeoutClockMicros / 1_000)
        );
    }

    private static long CreateTtlNode(QuorateMember member)
    {
        using var connection = new RawConnection(new Uri("tcp://" + member.ZooKeeper).Port);
        connection.Send(new HandshakeRequest().ToFrame());
        connection.ReadFrame();
        connection.Send(RawConnection.Request(1, Op.CreateTtl, Op.CreateTtlBody("/t", [], Acl.Open, 5, 3_600_000)));
        return Reply.Parse(connection.ReadFrame()!).Zxid;
    }
}

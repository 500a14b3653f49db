using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests.Ensembles;

[Trait("Tier", "Slow")]
public sealed class FormationTests
{
    [Fact]
    public async Task Servers_that_list_themselves_by_wildcard_form_without_their_observer()
    {
        await using var cluster = new ServerLineCluster(o => o.Compatibility.ConfigVersion = 0x300000000);
        long[] ids = [0, 1, 255, 509];
        string[] ListOf(long self) =>
            [.. ids.Select(id => cluster.Line(id, id == 1 ? "observer" : "participant", id == self ? "0.0.0.0" : "localhost"))];
        foreach (long id in ids.Where(id => id != 1))
            cluster.Start(id, ListOf(id));
        string expected = string.Join('\n', ListOf(-1)) + "\nversion=300000001";
        Assert.Equal(expected, ServerLineCluster.Read(await cluster.ConnectAsync(509)));
        Assert.Contains("serverId=509\n", cluster.FourLetterWord(509, "conf"), StringComparison.Ordinal);
        Assert.Null(await cluster[509].QueryAsync(m => m.Rules.Validate(Since.Reconfig)));
        Assert.StartsWith("localhost:", await cluster[509].QueryAsync(m => m.Mesh.Identity.Address), StringComparison.Ordinal);

        cluster.Start(1, ListOf(1));
        var client = await cluster.ConnectAsync(1);
        Assert.True(new JuteReader(client.CallOrThrow(Op.Exists, Op.PathWatch(ServerLineCluster.Node, false)).Body).Stat().Mzxid > 1);
        client.CallOrThrow(Op.Create, Op.CreateBody("/a", [], Acl.Open, 1));
        Assert.Equal(expected, ServerLineCluster.Read(client));
        Assert.True(cluster.HasMode(1, "observer"));
        client.CallOrThrow(ServerLineCluster.Reconfig, ServerLineCluster.Body(cluster.Line(7, "observer")));
    }

    [Theory]
    [InlineData(1, "participant", "localhost")] // only the two others can disagree about the wildcard
    [InlineData(2, "participant", "localhost")]
    [InlineData(2, "observer", "127.0.0.1")]
    public async Task Different_lists_are_refused(int about, string role, string host)
    {
        await using var cluster = new ServerLineCluster(o => o.Storage = "memory");
        string[] lines = [cluster.Line(1), cluster.Line(2), cluster.Line(3)];
        cluster.Start(1, cluster.Line(1, host: "0.0.0.0"), lines[1], lines[2]);
        cluster.Start(2, lines);
        cluster.Start(3, [.. lines.Select((line, i) => i + 1 == about ? cluster.Line(about, role, host) : line)]);
        await cluster.WaitUntilAsync(() => cluster.LogMessages.Count(line => line.Contains("cannot form", StringComparison.Ordinal)) == 3);
        Assert.False(await cluster[1].QueryAsync(m => m.Formed));
        await cluster.StopAsync(3);
        cluster.Start(3, lines);
        await cluster.ConnectAsync(3);
    }

    [Fact]
    public async Task A_line_without_a_client_address_gets_none_and_a_wrong_port_is_corrected()
    {
        await using var cluster = new ServerLineCluster();
        string bare = cluster.Line(1).Split(';')[0];
        cluster.Start(1, bare);
        var client = await cluster.ConnectAsync(1);
        Assert.Equal(bare + "\nversion=1", ServerLineCluster.Read(client));
        Assert.True(cluster.HasMode(1, "leader"));
        client.CallOrThrow(ServerLineCluster.Reconfig, ServerLineCluster.Body(bare + ";1"));
        Assert.Equal(cluster.Line(1) + "\nversion=2", ServerLineCluster.Read(client));
    }
}

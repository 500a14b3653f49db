using Quorate.TestKit.Jute;

namespace Quorate.Cli.Tests.Ensembles;

[Trait("Tier", "Slow")]
public sealed class FormationTests
{
    [Fact]
    public async Task Servers_that_list_themselves_by_wildcard_form_without_their_observer()
    {
        await using var e = new TestEnsemble(o => o.Compatibility.ConfigVersion = 0x300000000);
        long[] ids = [0, 1, 255, 509];
        string[] ListOf(long self) =>
            [.. ids.Select(id => e.Line(id, id == 1 ? "observer" : "participant", id == self ? "0.0.0.0" : "localhost"))];
        foreach (long id in ids.Where(id => id != 1))
            e.Start(id, ListOf(id));
        string expected = string.Join('\n', ListOf(-1)) + "\nversion=300000001";
        Assert.Equal(expected, TestEnsemble.Read(await e.ConnectAsync(509)));
        Assert.Contains("serverId=509\n", e.Ask(509, "conf"), StringComparison.Ordinal);
        Assert.Null(await e[509].QueryAsync(m => m.Rules.Validate(Since.Reconfig)));
        Assert.StartsWith("localhost:", await e[509].QueryAsync(m => m.Mesh.Identity.Address), StringComparison.Ordinal);

        e.Start(1, ListOf(1));
        var client = await e.ConnectAsync(1);
        Assert.True(new JuteReader(client.Must(Op.Exists, Op.PathWatch(TestEnsemble.Node, false)).Body).Stat().Mzxid > 1);
        client.Must(Op.Create, Op.CreateBody("/a", [], Acl.Open, 1));
        Assert.Equal(expected, TestEnsemble.Read(client));
        Assert.True(e.HasMode(1, "observer"));
        client.Must(TestEnsemble.Reconfig, TestEnsemble.Body(e.Line(7, "observer")));
    }

    [Theory]
    [InlineData(1, "participant", "localhost")] // only the two others can disagree about the wildcard
    [InlineData(2, "participant", "localhost")]
    [InlineData(2, "observer", "127.0.0.1")]
    public async Task Different_lists_are_refused(int about, string role, string host)
    {
        await using var e = new TestEnsemble(o => o.Storage = "memory");
        string[] lines = [e.Line(1), e.Line(2), e.Line(3)];
        e.Start(1, e.Line(1, host: "0.0.0.0"), lines[1], lines[2]);
        e.Start(2, lines);
        e.Start(3, [.. lines.Select((line, i) => i + 1 == about ? e.Line(about, role, host) : line)]);
        await e.UntilAsync(() => e.Lines.Count(line => line.Contains("cannot form", StringComparison.Ordinal)) == 3);
        Assert.False(await e[1].QueryAsync(m => m.Formed));
        await e.StopAsync(3);
        e.Start(3, lines);
        await e.ConnectAsync(3);
    }

    [Fact]
    public async Task A_line_without_a_client_address_gets_none_and_a_wrong_port_is_corrected()
    {
        await using var e = new TestEnsemble();
        string bare = e.Line(1).Split(';')[0];
        e.Start(1, bare);
        var client = await e.ConnectAsync(1);
        Assert.Equal(bare + "\nversion=1", TestEnsemble.Read(client));
        Assert.True(e.HasMode(1, "leader"));
        client.Must(TestEnsemble.Reconfig, TestEnsemble.Body(bare + ";1"));
        Assert.Equal(e.Line(1) + "\nversion=2", TestEnsemble.Read(client));
    }
}

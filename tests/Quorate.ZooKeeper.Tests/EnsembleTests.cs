using System.Text;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>Tests the content of /zookeeper/config, and the events when it changes.</summary>
public sealed class EnsembleTests
{
    private static string Line(string address, string client, bool isSelf = false) =>
        Encoding.UTF8.GetString(EnsembleConfigWriter.Text([new EnsembleMember(7, address, true, client, isSelf)], 0)).Split('\n')[0];

    [Fact]
    public void Lines_have_the_format_of_ZooKeeper_and_include_the_client_address()
    {
        EnsembleMember[] members = [new(1, "a.example:7101", true, "10.0.0.1:2181", true), new(2, "b.example:7101", false, "", false)];
        Assert.Equal(
            "server.1=a.example:7101:0:participant;10.0.0.1:2181\nserver.2=b.example:7101:0:observer\nversion=1f",
            Encoding.UTF8.GetString(EnsembleConfigWriter.Text(members, 0x1f))
        );
    }

    [Theory]
    [InlineData("b.example:7101", "0.0.0.0:2181", "b.example:2181")]
    [InlineData("[2001:db8::1]:7101", "[::]:2181", "[2001:db8::1]:2181")]
    [InlineData("127.0.0.1:7101", "127.0.0.1:2181", "127.0.0.1:2181")]
    [InlineData("localhost:7101", "127.0.0.1:2181", "127.0.0.1:2181")]
    [InlineData("b.example:7101", "127.0.0.1:2181", null)]
    [InlineData("b.example:7101", "[::1]:2181", null)]
    public void A_client_address_is_shown_only_if_clients_can_reach_it(string address, string client, string? shown) =>
        Assert.Equal($"server.7={address}:0:participant" + (shown is null ? "" : ";" + shown), Line(address, client));

    [Fact]
    public void A_member_shows_its_loopback_address_to_its_own_clients() =>
        Assert.Equal("server.7=b.example:7101:0:participant;127.0.0.1:2181", Line("b.example:7101", "127.0.0.1:2181", isSelf: true));

    [Fact]
    public void A_change_is_readable_fires_watches_and_is_not_missed_after_a_reconnect()
    {
        var ensemble = new Ensemble();
        var server = new TestServer(ensemble: ensemble);
        var client = server.Connect();
        client.Create("/n");
        ulong digest = server.Tree.Digest;
        Assert.Equal(0, client.GetData("/zookeeper/config", watch: true).Stat.DataLength);
        long seen = client.Exists("/n").Zxid;
        ensemble.Text = "server.1=x"u8.ToArray();
        client.Turn();
        Assert.Equal("3(/zookeeper/config)", client.TakeSummary());
        var read = client.GetData("/zookeeper/config");
        Assert.Equal(("server.1=x", -1, -1, 10), (read.Text, read.Stat.Version, read.Stat.Aversion, read.Stat.DataLength));
        Assert.Equal(digest, server.Tree.Digest);

        var back = server.Connect();
        back.Post(OpCode.SetWatches, w =>
        {
            w.JuteLong(seen);
            w.JuteInt(1);
            w.JuteString("/zookeeper/config");
            w.JuteInt(0);
            w.JuteInt(0);
        });
        back.Turn();
        Assert.StartsWith("3(/zookeeper/config)", back.TakeSummary(), StringComparison.Ordinal);
        ensemble.Text = null;
        client.Turn();
        Assert.Equal(0, client.GetData("/zookeeper/config").Stat.DataLength);
    }

    [Fact]
    public void A_change_is_not_consumed_while_a_snapshot_is_installed()
    {
        var ensemble = new Ensemble { Text = "server.1=x"u8.ToArray() };
        var server = new TestServer(ensemble: ensemble);
        server.Tree.BeginRestore();
        server.Frontend.Poll(server.Sessions.Now);
        Assert.True(ensemble.TryRead(out _));
    }

    private sealed class Ensemble : IEnsemble
    {
        private byte[]? _read;

        public byte[]? Text { get; set; }

        public bool TryRead(out byte[]? text)
        {
            text = Text;
            bool changed = !ReferenceEquals(_read, text);
            _read = text;
            return changed;
        }
    }
}

using System.Text;
using Quorate.ZooKeeper.Tests.Ground;

namespace Quorate.ZooKeeper.Tests;

/// <summary>/zookeeper/config: its lines, and who hears when they change.</summary>
public sealed class EnsembleTests
{
    private static string Line(string address, string client, bool isSelf = false) =>
        Encoding.UTF8.GetString(EnsembleConfigWriter.Text([new EnsembleMember(7, address, true, client, isSelf)], 0)).Split('\n')[0];

    [Fact]
    public void Lines_are_ZooKeepers_with_the_address_for_clients()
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
    public void Clients_are_sent_only_where_they_find_somebody(string address, string client, string? shown) =>
        Assert.Equal($"server.7={address}:0:participant" + (shown is null ? "" : ";" + shown), Line(address, client));

    [Fact]
    public void A_members_own_clients_did_reach_its_loopback_address() =>
        Assert.Equal("server.7=b.example:7101:0:participant;127.0.0.1:2181", Line("b.example:7101", "127.0.0.1:2181", isSelf: true));

    [Fact]
    public void A_change_is_read_heard_and_not_missed_by_who_comes_back()
    {
        var ensemble = new Ensemble();
        var world = new FaceWorld(ensemble: ensemble);
        var client = world.Connect();
        client.Create("/n");
        ulong digest = world.Tree.Digest;
        Assert.Equal(0, client.GetData("/zookeeper/config", watch: true).Stat.DataLength);
        long seen = client.Exists("/n").Zxid;
        ensemble.Text = "server.1=x"u8.ToArray();
        client.Turn();
        Assert.Equal("3(/zookeeper/config)", client.Heard());
        var read = client.GetData("/zookeeper/config");
        Assert.Equal(("server.1=x", -1, -1, 10), (read.Text, read.Stat.Version, read.Stat.Aversion, read.Stat.DataLength));
        Assert.Equal(digest, world.Tree.Digest);

        var back = world.Connect();
        back.Post(OpCode.SetWatches, w =>
        {
            w.JuteLong(seen);
            w.JuteInt(1);
            w.JuteString("/zookeeper/config");
            w.JuteInt(0);
            w.JuteInt(0);
        });
        back.Turn();
        Assert.StartsWith("3(/zookeeper/config)", back.Heard(), StringComparison.Ordinal);
        ensemble.Text = null;
        client.Turn();
        Assert.Equal(0, client.GetData("/zookeeper/config").Stat.DataLength);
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

using System.Text;
using Quorate.ZooKeeper.Tests.Ground;

namespace Quorate.ZooKeeper.Tests;

/// <summary>zookeeper.md §3.4 and §7, rows 137 to 142.</summary>
public sealed class FourLetterTests
{
    private static string Ask(FaceWorld world, params string[] packets)
    {
        var client = world.Accept();
        foreach (string packet in packets)
            client.Send(Encoding.ASCII.GetBytes(packet));
        Assert.True(client.Connection.Closed);
        return Encoding.UTF8.GetString(client.TakeBytes());
    }

    [Fact]
    public void Row137_ruok_in_any_wrapping()
    {
        var world = new FaceWorld();
        foreach (string[] packets in new[] { ["ruok"], ["ru", "ok"], ["ruok\n"], new[] { "ruok\r\n" } })
            Assert.Equal("imok", Ask(world, packets));
        Assert.Equal("", Ask(world, "RUOK"));
        Assert.Equal(0, world.Face.ConnectionCount);
    }

    [Fact]
    public void Row139_words_that_are_not_listed()
    {
        var world = new FaceWorld(new FrontendOptions { FourLetterWords = "srvr, mntr" });
        Assert.Equal("ruok is not executed because it is not in the whitelist.\n", Ask(world, "ruok"));
        Assert.StartsWith("Zookeeper version: 3.9.5", Ask(world, "srvr"), StringComparison.Ordinal);
    }

    /// <summary>
    /// Without a setting: all on this machine's own address; for others not those that load the member or reset its figures. `srvr` is
    /// answered whatever the list says.
    /// </summary>
    [Theory]
    [InlineData("", "127.0.0.1:2181", "")]
    [InlineData("", "[::1]:2181", "")]
    [InlineData("", "0.0.0.0:2181", "wchc wchp crst srst")]
    [InlineData("", "10.0.0.1:2181", "wchc wchp crst srst")]
    [InlineData("*", "0.0.0.0:2181", "")]
    [InlineData("ruok", "127.0.0.1:2181", "conf wchc wchp crst srst mntr dump")]
    public void Words_that_are_answered(string list, string address, string refused)
    {
        var world = new FaceWorld(new FrontendOptions { FourLetterWords = list, ClientAddress = address });
        foreach (string word in "ruok srvr conf wchc wchp crst srst mntr dump".Split(' '))
        {
            bool isRefused = Ask(world, word) == word + " is not executed because it is not in the whitelist.\n";
            Assert.Equal(refused.Split(' ').Contains(word), isRefused);
        }
    }

    [Theory]
    [InlineData("127.0.0.1:2181", "10.0.0.1:2281", true)]
    [InlineData("10.0.0.1:2181", "127.0.0.1:2281", false)]
    public void The_secure_port_is_judged_by_its_own_address(string plain, string secure, bool isRefused)
    {
        var client = new FaceWorld(new FrontendOptions { ClientAddress = plain, SecureAddress = secure }).Accept();
        client.Connection.IsSecure = true;
        client.Send("srst"u8.ToArray());
        Assert.Equal(isRefused, Encoding.UTF8.GetString(client.TakeBytes()).Contains("not in the whitelist", StringComparison.Ordinal));
    }

    [Fact]
    public void Row141_trace_masks_and_what_telnet_says_at_its_end()
    {
        var world = new FaceWorld();
        Assert.Equal("0", Ask(world, "gtmk"));
        Assert.Equal("0", Ask(world, "stmk", "\0\0\0\0\0\0\0\u0005"));
        var client = world.Accept();
        client.Send([0xff, 0xf4, 0xff, 0xfd]);
        Assert.True(client.Connection.Closed);
        Assert.Empty(client.TakeBytes());
        world.Turn();
        Assert.Empty(world.Closings);
    }

    /// <summary>Who holds a lock: its session, the node, and the address.</summary>
    [Fact]
    public void Dump_tells_who_has_which_ephemeral_node()
    {
        var world = new FaceWorld();
        var holder = world.Connect("10.0.0.9:1234");
        var idle = world.Connect("[2001:db8::5]:99");
        holder.Create("/lock", flags: 1);
        holder.Create("/other", flags: 1);
        string dump = Ask(world, "dump");
        Assert.StartsWith("SessionTracker dump:\nGlobal Sessions(2):\n", dump, StringComparison.Ordinal);
        Assert.Contains($"0x{idle.Session:x}\t10000ms\n", dump, StringComparison.Ordinal);
        string nodes = $"Sessions with Ephemerals (1):\n0x{holder.Session:x}:\n\t/lock\n\t/other\n";
        Assert.Contains($"ephemeral nodes dump:\n{nodes}Connections dump:\n", dump, StringComparison.Ordinal);
        Assert.Contains($"\tip: /10.0.0.9:1234 sessionId: 0x{holder.Session:x}\n", dump, StringComparison.Ordinal);
        Assert.Contains($"\tip: /[2001:db8:0:0:0:0:0:5]:99 sessionId: 0x{idle.Session:x}\n", dump, StringComparison.Ordinal);
    }

    /// <summary>Two members with the same log show the same digests at the same zxids.</summary>
    [Fact]
    public void Row143_hash()
    {
        string[] texts = new string[2];
        for (int member = 0; member < 2; member++)
        {
            var world = new FaceWorld();
            Assert.Equal("", Ask(world, "hash"));
            var client = world.Connect();
            for (int i = 0; i < 300; i++)
            {
                client.Create("/n" + i);
                if (member == 1 && i == 130)
                    Ask(world, "hash"); // looking changes nothing
            }
            texts[member] = Ask(world, "hash");
        }
        Assert.Matches("^80: -?[0-9]+\n100: -?[0-9]+\n$", texts[0]);
        Assert.Equal(texts[0], texts[1]);
    }

    [Fact]
    public void Row140_a_member_that_does_not_serve()
    {
        var world = new FaceWorld();
        world.Sessions.Serving = false;
        foreach (string word in "srvr conf cons mntr wchs crst srst stat dump hash dirs wchc wchp".Split(' '))
            Assert.Equal("This ZooKeeper instance is not currently serving requests\n", Ask(world, word));
        Assert.Equal("imok", Ask(world, "ruok"));
        Assert.Equal("null", Ask(world, "isro"));
        Assert.Contains("zookeeper.version=3.9.5", Ask(world, "envi"), StringComparison.Ordinal);
    }

    [Fact]
    public void Srvr_and_stat()
    {
        var world = new FaceWorld();
        var client = world.Connect("10.0.0.9:1234");
        client.Create("/a", "x");
        string srvr = Ask(world, "srvr");
        Assert.Matches(
            @"^Zookeeper version: 3\.9\.5[^\n]*\nLatency min/avg/max: \d+/[\d.]+/\d+\nReceived: 2\nSent: 2\nConnections: 2\nOutstanding: 0\nZxid: 0x2\nMode: standalone\nNode count: 6\n$",
            srvr
        );
        string stat = Ask(world, "stat");
        Assert.Matches(@"\nClients:\n /10\.0\.0\.9:1234\[1\]\(queued=0,recved=2,sent=2\)\n", stat);
        Assert.Matches(@"\n\nLatency min", stat);
        Assert.Equal("rw", Ask(world, "isro"));
    }

    [Fact]
    public void Cons_crst_srst_wchs()
    {
        var world = new FaceWorld();
        var client = world.Connect("10.0.0.9:1234");
        client.Exists("/", watch: true);
        Assert.Matches(
            $@"^ /10\.0\.0\.9:1234\[1\]\(queued=0,recved=2,sent=2,sid=0x{client.Session:x},lop=EXIS,est=\d+,to=10000,lcxid=0x1,lzxid=0x1,lresp=\d+,llat=0,minlat=0,avglat=0,maxlat=0\)\n",
            Ask(world, "cons")
        );
        Assert.Equal("Connection stats reset.\n", Ask(world, "crst"));
        Assert.Contains("recved=0,sent=0", Ask(world, "cons"), StringComparison.Ordinal);
        Assert.Equal("Server stats reset.\n", Ask(world, "srst"));
        Assert.Contains("Received: 0\n", Ask(world, "srvr"), StringComparison.Ordinal);
        Assert.Equal("1 connections watching 1 paths\nTotal watches:1\n", Ask(world, "wchs"));
        client.GetChildren("/", watch: true);
        client.Send(RawClient.RequestFrame(-2, OpCode.Ping, []));
        client.TakeBytes();
        Assert.Contains("lop=PING,", Ask(world, "cons"), StringComparison.Ordinal);
        Assert.Contains("lcxid=0x2,", Ask(world, "cons"), StringComparison.Ordinal); // a ping is not its last request
        Assert.Equal("1 connections watching 1 paths\nTotal watches:1\n", Ask(world, "wchs")); // as ZooKeeper: data watches alone
        Assert.Contains("zk_watch_count\t2\n", Ask(world, "mntr"), StringComparison.Ordinal);
        Assert.Equal($"0x{client.Session:x}\n\t/\n\n", Ask(world, "wchc"));
        Assert.Equal($"/\n\t0x{client.Session:x}\n\n", Ask(world, "wchp"));
    }

    [Fact]
    public void Mntr_and_conf()
    {
        var world = new FaceWorld(new FrontendOptions { ClientAddress = "127.0.0.1:2999", DataDirectory = "/data" });
        world.Connect().Create("/e", flags: 1);
        string mntr = Ask(world, "mntr");
        Assert.DoesNotContain("zk_peer_state", mntr, StringComparison.Ordinal);
        Assert.Matches(@"zk_avg_latency\t0\.0\n", mntr); // always with its point: a monitor keeps the type of what it saw first
        foreach (
            string line in new[]
            {
                "zk_server_state\tstandalone\n",
                "zk_znode_count\t6\n",
                "zk_ephemerals_count\t1\n",
                "zk_num_alive_connections\t2\n",
                "zk_global_sessions\t1\n",
                "zk_watch_count\t0\n",
            }
        )
            Assert.Contains(line, mntr, StringComparison.Ordinal);
        string conf = Ask(world, "conf");
        foreach (
            string line in new[]
            {
                "clientPort=2999\n",
                "dataDir=/data\n",
                "tickTime=2000\n",
                "maxClientCnxns=0\n",
                "minSessionTimeout=4000\n",
                "maxSessionTimeout=40000\n",
                "serverId=1\n",
            }
        )
            Assert.Contains(line, conf, StringComparison.Ordinal);
    }
}

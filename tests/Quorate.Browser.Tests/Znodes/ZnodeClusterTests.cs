using Quorate.Http;
using Quorate.Http.Znodes;
using Quorate.TestKit.Jute;
using static Quorate.Browser.Tests.Znodes.ZnodeClient;

namespace Quorate.Browser.Tests.Znodes;

public sealed class ZnodeClusterTests
{
    [Fact]
    public async Task Every_member_writes_until_the_quorum_is_lost()
    {
        using var cluster = new TestCluster(3);
        await cluster.StartAsync();
        foreach (int id in cluster.Ids)
            await CreateAsync(new ZnodeClient(cluster.Http, cluster.Url(id)), $"/n{id}");
        var api = new ZnodeClient(cluster.Http, cluster.Url(3));
        cluster.Kill(1);
        cluster.Kill(2);
        Assert.InRange((await api.TrySendAsync("POST", "?path=/lost")).Status, 503, 504);
        await cluster.WaitUntilAsync(async () => !(bool)(await cluster.GetAsync("api/status", 3))["serving"]!, "member 3 stops serving");
        foreach (string method in (string[])["GET", "POST"])
            Assert.Contains("no quorum", $"{await api.SendAsync(503, method, "?path=/n1")}", StringComparison.Ordinal);
    }

    [Fact]
    public Task A_Totem_ring_accepts_a_write() => AssertWriteIsAcceptedAsync("totem", 3);

    [Fact]
    [Trait("Category", "Exclusive")]
    public Task A_PBFT_group_accepts_a_write() => AssertWriteIsAcceptedAsync("pbft", 4);

    [Fact]
    public async Task Required_SASL_and_user_permissions_apply_and_changes_are_audited()
    {
        using var cluster = new TestCluster(1);
        await File.WriteAllTextAsync(
            cluster.PathOf("jaas"),
            """Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="secret1" user_boss="secret2"; };"""
        );
        cluster.AddUser("ann", "read=* write=*");
        cluster.AddUser("reader", "read=*");
        cluster.AddUser("shop", "read=shop write=shop");
        await cluster.StartAsync(
            "jaasFile=" + cluster.PathOf("jaas"),
            "requiredAuthSchemes=sasl",
            "saslSuperUsers=boss",
            "x509=true",
            "auditLog=" + cluster.PathOf("audit")
        );
        var api = new ZnodeClient(cluster.Http, cluster.Url());
        async Task<ZnodeClient> SignInAsync(string user) => api.With("Quorate-Token", await cluster.SignInAsync(user, 1));
        var (ann, reader) = (await SignInAsync("ann"), (await SignInAsync("reader")).As("sasl", "kafka:secret1"));
        await api.As("sasl", "boss:secret2").SendAsync(403, "GET", "?path=/");
        ZnodeClient[] refused =
        [
            ann,
            ann.As("digest", "kafka:secret1"),
            ann.As("sasl", "kafka:secret2"),
            ann.As("sasl", "unknown:"),
            api.With(OperatorKey.Header, new OperatorKey(cluster[1].Data).Open()),
            (await SignInAsync("shop")).As("sasl", "boss:secret2"),
        ];
        foreach (var caller in refused)
            await caller.SendAsync(403, "GET", "?path=/");

        await ann.As("sasl", "kafka:secret1").SendAsync(200, "POST", "?path=/kafka", AclOf(new Acl(31, "auth", "")));
        await ann.As("sasl", "kafka:secret1")
            .SendAsync(200, "POST", "?path=/other", AclOf(new(31, "sasl", "other"), new(31, "x509", "CN=ann")));
        Assert.True((bool)(await reader.GetAsync("?path=/kafka"))["readOnly"]!);
        await reader.SendAsync(403, "DELETE", "?path=/kafka&mzxid=any");
        await reader.SendAsync(403, "GET", "?path=/other");
        await ann.As("sasl", "boss:secret2").SendAsync(200, "PUT", "?path=/other&mzxid=any", Data("x"));

        string log = "";
        await cluster.WaitUntilAsync(
            async () => (log = await File.ReadAllTextAsync(cluster.PathOf("audit"))).Contains("http put", StringComparison.Ordinal),
            "the change is audited"
        );
        Assert.Matches("\"who\":\"ann as sasl:boss\".*\"what\":\"setData\",\"name\":\"/other\",\"outcome\":\"done\"", log);
        Assert.Matches("\"who\":\"ann\".*\"what\":\"login\".*refused: the SASL user kafka", log);
        Assert.DoesNotContain("secret", log + cluster[1].Process.Output + cluster[1].Process.Error, StringComparison.Ordinal);

        for (int i = 1; i < GuessLimit.MaxPerCaller; i++)
            await reader.As("digest", $"a:{i}").GetAsync("/identities");
        await cluster.WaitUntilAsync(
            async () => (await reader.As("digest", $"a:{Guid.NewGuid()}").TrySendAsync("GET", "/identities")).Status == 429,
            "guesses are refused"
        );
    }

    [Fact]
    public async Task A_full_member_accepts_only_deletes_and_its_flight_record_replays()
    {
        using var cluster = new TestCluster(1, TestedCommand.Managed);
        await cluster.StartAsync("record=" + cluster.PathOf("record"), "memoryBudget=16777216");
        var api = new ZnodeClient(cluster.Http, cluster.Url()).As("digest", "a:b");
        await api.GetAsync("/children?path=/");
        await api.SendAsync(200, "POST", "?path=/n", Data("1"));
        await api.SendAsync(412, "PUT", "?path=/n&mzxid=0", Data("2"));
        await cluster.WaitUntilAsync(
            async () =>
                (await api.TrySendAsync("POST", "?path=/n/&mode=sequential", Data(new('x', 1_000_000)))).Text.Contains(
                    "memory budget",
                    StringComparison.Ordinal
                ),
            "the member is full"
        );
        await api.SendAsync(200, "DELETE", "/subtree?path=/n&zxid=any");
        cluster[1].Stop(Wait.Seconds);
        int writes = 0;
        var outcome = Quorate.Shell.MemberReplay.Run(cluster.PathOf("record"), "", line =>
            writes += line.Contains("WriteInSession", StringComparison.Ordinal) ? 1 : 0
        );
        Assert.True(outcome.IsClean, outcome.Breach + outcome.Difference + outcome.Damage);
        Assert.NotEqual(0, writes);
    }

    /// <summary>In these protocols, every member validates a write.</summary>
    private static async Task AssertWriteIsAcceptedAsync(string protocol, int members)
    {
        var options = new ClusterOptions { Protocol = protocol, Settings = ["segmentBytes=33554432"] };
        await using var cluster = await ProcessCluster.StartAsync(members, options);
        await cluster[0].Process.WaitForOutputAsync("ready: ");
        using var http = new HttpClient();
        await CreateAsync(new ZnodeClient(http, $"http://{cluster[0].HttpAddress}/"), "/n");
    }

    /// <summary>Creates a znode, also if an election interrupts an attempt.</summary>
    private static Task CreateAsync(ZnodeClient api, string path) =>
        Wait.UntilAsync(async () => (await api.TrySendAsync("POST", "?path=" + path)).Status is 200 or 409, path + " is created");
}

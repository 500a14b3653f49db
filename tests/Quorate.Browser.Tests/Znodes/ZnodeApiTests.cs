using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Znodes;
using Quorate.TestKit.Jute;
using static Quorate.Browser.Tests.Znodes.ZnodeClient;

namespace Quorate.Browser.Tests.Znodes;

public sealed class ZnodeApiTests(ZnodeMember member) : IClassFixture<ZnodeMember>
{
    private ZnodeClient Api => member.Api;

    [Fact]
    public async Task Writes_fire_watches_respect_quotas_and_leave_no_session()
    {
        var created = await Api.SendAsync(200, "POST", "?path=/w", Data("one"));
        await Api.SendAsync(409, "POST", "?path=/w");
        await Api.SendAsync(404, "POST", "?path=/w/a/b");
        Assert.Equal("one", member.Read("/w"));
        Assert.Null((await Api.GetAsync($"?path=/w&known={created["zxid"]}"))["base64"]);
        await Api.SendAsync(200, "PUT", $"?path=/w&mzxid={created["zxid"]}", Data("two"));
        Assert.Equal("two", member.Read("/w"));
        Assert.Contains((3, "/w"), member.Session.Events);
        Assert.Equal("/w/0000000000", $"{(await Api.SendAsync(200, "POST", "?path=/w/&mode=sequential"))["path"]}");
        await Api.SendAsync(409, "DELETE", "?path=/w&mzxid=any");
        member.Create("/zookeeper/quota/w");
        member.Create("/zookeeper/quota/w/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=2");
        await Api.SendAsync(409, "POST", "?path=/w/over");
        await member.Cluster.WaitUntilAsync(
            async () => (int)(await member.Cluster.GetAsync("api/status"))["sessions"]! == 1,
            "the temporary sessions are closed"
        );
    }

    [Fact]
    public async Task A_recreated_znode_is_a_conflict_although_its_versions_are_the_same()
    {
        string zxid = $"{(await Api.SendAsync(200, "POST", "?path=/again"))["zxid"]}";
        await Api.SendAsync(412, "PUT", $"/acl?path=/again&czxid={zxid}&aversion=1", AclOf(Acl.Open));
        member.Delete("/again");
        member.Create("/again", "new");
        await Api.SendAsync(412, "PUT", $"?path=/again&mzxid={zxid}", Data("old"));
        await Api.SendAsync(412, "PUT", $"/acl?path=/again&czxid={zxid}&aversion=0", AclOf(Acl.Open));
        await Api.SendAsync(412, "DELETE", $"?path=/again&mzxid={zxid}");
        await Api.SendAsync(412, "DELETE", $"/subtree?path=/again&zxid={zxid}");
        Assert.Equal("new", member.Read("/again"));
    }

    [Fact]
    public async Task One_of_several_concurrent_saves_wins()
    {
        var created = await Api.SendAsync(200, "POST", "?path=/race");
        var saves = Enumerable.Range(0, 8).Select(i => Api.TrySendAsync("PUT", $"?path=/race&mzxid={created["zxid"]}", Data($"{i}")));
        Assert.Equal([200, .. Enumerable.Repeat(412, 7)], (await Task.WhenAll(saves)).Select(static save => save.Status).Order());
    }

    [Theory]
    [InlineData(1, "GET", "/children?path=@")]
    [InlineData(1, "GET", "/subtree?path=@")]
    [InlineData(17, "GET", "?path=@")]
    [InlineData(2, "PUT", "?path=@&mzxid=any")]
    [InlineData(4, "POST", "?path=@/new")]
    [InlineData(8, "DELETE", "?path=@/child&mzxid=any")]
    [InlineData(8, "DELETE", "/subtree?path=@&zxid=any")]
    [InlineData(16, "PUT", "/acl?path=@&czxid=any&aversion=0")]
    public async Task Each_permission_needs_a_matching_identity_and_an_address_is_none(int permission, string method, string target)
    {
        string path = "/" + Guid.NewGuid();
        member.Create(path, acl: [new(31 - permission, "world", "anyone"), new(31, "ip", "127.0.0.1"), new(31, "digest", DigestOf("a:1"))]);
        member.Create(path + "/child");
        target = target.Replace("@", path, StringComparison.Ordinal);
        object? body = permission switch
        {
            2 => Data("x"),
            16 => AclOf(Acl.Open),
            _ => null,
        };
        await Api.SendAsync(403, method, target, body);
        await Api.As("digest", "a:wrong").SendAsync(403, method, target, body);
        await Api.As("digest", "a:1").SendAsync(200, method, target, body);
    }

    [Fact]
    public async Task Hashes_data_and_stats_are_hidden_as_at_the_ZooKeeper_port()
    {
        member.Create("/m", acl: [new(15, "world", "anyone"), new(31, "digest", DigestOf("a:1"))]);
        member.Create("/m/admin", "secret", [new(16, "world", "anyone")]);
        member.Create("/m/closed", "secret", [new(31, "ip", "0.0.0.0/0")]);
        var masked = (await Api.GetAsync("?path=/m"))["acl"]!;
        Assert.Equal("a:x", $"{masked[1]!["id"]}");
        Assert.Null((await Api.GetAsync("?path=/m/admin"))["base64"]);
        Assert.Equal("""{"name":"closed"}""", (await Api.GetAsync("/children?path=/m"))["children"]![1]!.ToJsonString());
        await Api.SendAsync(403, "POST", "?path=/m/copy");

        var super = Api.As("digest", "root:r");
        await super.SendAsync(400, "PUT", "/acl?path=/m&czxid=any&aversion=0", new { acl = masked });
        await super.SendAsync(200, "POST", "?path=/m/copy");
        Assert.Equal(DigestOf("a:1"), $"{(await super.GetAsync("?path=/m/copy"))["acl"]![1]!["id"]}");
        Assert.Equal(Base64("secret"), $"{(await super.GetAsync("?path=/m/closed"))["base64"]}");
    }

    [Fact]
    public async Task A_hundred_thousand_children_are_paged_and_searched_in_order()
    {
        static string NamesIn(JsonNode page) => string.Join(' ', page["children"]!.AsArray().Select(static child => child!["name"]));
        member.CreateMany("/many", 100_000);
        var pages = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Api.GetAsync("/children?path=/many&limit=2")));
        Assert.All(pages, static page => Assert.Equal((100_000, "000000 000001"), ((int)page["total"]!, NamesIn(page))));
        Assert.Equal("000002 000003", NamesIn(await Api.GetAsync($"/children?path=/many&limit=2&from={pages[0]["next"]}")));
        var found = await Api.GetAsync("/children?path=/many&contains=99998");
        Assert.Equal(("099998", null), (NamesIn(found), found["next"]));
        member.Delete("/many/000000");
        member.Create("/many/000001a");
        Assert.Equal("000001 000001a", NamesIn(await Api.GetAsync("/children?path=/many&limit=2")));
    }

    [Fact]
    public async Task A_recursive_delete_is_bounded_and_removes_only_what_was_counted()
    {
        member.CreateMany("/big", Subtree.MaxNodes);
        await Api.SendAsync(413, "DELETE", "/subtree?path=/big&zxid=any");
        member.Delete("/big/000000");
        var counted = await Api.GetAsync("/subtree?path=/big");
        Assert.Equal(Subtree.MaxNodes, (int)counted["count"]!);
        member.Set("/big/000007", "changed");
        await Api.SendAsync(412, "DELETE", $"/subtree?path=/big&zxid={counted["zxid"]}");
        await Api.SendAsync(200, "DELETE", $"/subtree?path=/big&zxid={(await Api.GetAsync("/subtree?path=/big"))["zxid"]}");
        Assert.Null(member.Read("/big"));
    }

    [Fact]
    public async Task Invalid_and_oversized_requests_are_refused()
    {
        foreach (string path in (string[])["", "a", "/a/", "//", "/..", "/a%00", "/a%0A", "/%F0%9F%98%80", "/a&path=/b", "/a&mode=x"])
            await Api.SendAsync(400, "POST", "?path=" + path);
        var longest = Enumerable.Repeat(Acl.Open[0], ZnodeBody.MaxAclEntries).ToArray();
        object[] bodies =
        [
            5,
            new { base64 = "!" },
            new { data = "" },
            AclOf(),
            AclOf(new Acl(1, "ip", "x")),
            AclOf([.. longest, longest[0]]),
        ];
        foreach (object body in bodies)
            await Api.SendAsync(400, "POST", "?path=/a", body);
        await Api.SendAsync(200, "POST", "?path=/a", AclOf(longest));
        foreach (string target in (string[])["?path=/a", "?path=/zookeeper&mzxid=any", "/subtree?path=/&zxid=any"])
            await Api.SendAsync(400, "DELETE", target);
        string search = "/children?path=/&contains=" + new string('x', ZnodeApi.MaxSearchBytes);
        await Api.GetAsync(search);
        await Api.SendAsync(400, "GET", search + "x");
        await Api.As("ip", "127.0.0.1:1").SendAsync(400, "GET", "?path=/");
        await Api.With("X-Forwarded-For", "192.0.2.1").SendAsync(403, "GET", "?path=/");
        var most = Enumerable.Range(0, ZnodeAccess.MaxCredentials).Aggregate(Api, static (api, _) => api.As("digest", "a:1"));
        await most.GetAsync("/identities");
        await most.As("digest", "a:1").SendAsync(400, "GET", "/identities");

        string largest = new('x', new QuorateOptions().JuteMaxBuffer - 8 - Op.SetDataBody("/a", [], -1).Length);
        await Api.SendAsync(200, "PUT", "?path=/a&mzxid=any", Data(largest));
        await Api.SendAsync(413, "PUT", "?path=/a&mzxid=any", Data(largest + "x"));
    }

    [Theory]
    [InlineData("127.0.0.1:2181", "", "", true, false)]
    [InlineData("0.0.0.0:2181", "", "", true, true)]
    [InlineData("127.0.0.1:2181", "0.0.0.0:2281", "need", true, false)]
    [InlineData("none", "0.0.0.0:2281", "need", false, false)]
    [InlineData("none", "0.0.0.0:2281", "want", true, true)]
    public void A_caller_needs_a_client_port_that_it_could_use(string plain, string secure, string certificates, bool local, bool remote)
    {
        var options = new QuorateOptions
        {
            ZooKeeper = plain,
            SecureClientPort = secure,
            TlsCertificate = "a",
            TlsClients = certificates,
        };
        Assert.Equal((local, remote), (ZnodeAccess.PortRefusal(options, true) is null, ZnodeAccess.PortRefusal(options, false) is null));
    }

    [Fact]
    public void Past_the_limit_of_guesses_known_passwords_are_refused_too()
    {
        var limit = new GuessLimit();
        for (int i = 0; i < GuessLimit.MaxPerCaller; i++)
            Assert.True(limit.Admit("ann", $"{i}", 0));
        Assert.False(limit.Admit("ann", "0", 0));
        Assert.Throws<BadHttpRequestException>(() => limit.Admit("ann", "one more", 0));
        Assert.Throws<BadHttpRequestException>(() => limit.Admit("ann", "0", GuessLimit.PeriodMillis - 1));
        for (int i = 1; i < GuessLimit.MaxCallers; i++)
            limit.Admit($"{i}", "0", 0);
        Assert.Throws<BadHttpRequestException>(() => limit.Admit("one more", "0", 0));
        Assert.True(limit.Admit("ann", "0", GuessLimit.PeriodMillis));
    }

    [Fact]
    public async Task A_condition_does_not_confirm_a_guess_of_a_hidden_mzxid()
    {
        var created = await Api.SendAsync(200, "POST", "?path=/hidden", AclOf(new Acl(14, "world", "anyone")));
        member.Create("/hidden/child");
        foreach (string guess in (string[])["1", $"{created["zxid"]}"])
        {
            await Api.SendAsync(403, "DELETE", "?path=/hidden&mzxid=" + guess);
            await Api.SendAsync(403, "PUT", "?path=/hidden&mzxid=" + guess, Data("x"));
        }
        await Api.SendAsync(200, "PUT", "?path=/hidden&mzxid=any", Data("x"));
    }
}

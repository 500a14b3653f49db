using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Tests the validation of ACLs, the replacement of the auth scheme, and permission checks (zookeeper.md §2.5).</summary>
public sealed class AccessTests
{
    [Theory] // row 102
    [InlineData("auth", "")]
    [InlineData("foo", "x")]
    [InlineData("digest", "x")]
    [InlineData("digest", "x:")]
    [InlineData("digest", "a:b:c")]
    [InlineData("ip", "1.2.3")]
    [InlineData("ip", "1.2.3.4/33")]
    [InlineData("ip", "1.2.3.400")]
    [InlineData("ip", "1.2.3.4/")]
    [InlineData("ip", "1:2")]
    [InlineData("ip", "1::2::3")]
    [InlineData("ip", "::1/129")]
    [InlineData("ip", "12345::")]
    [InlineData("world", "x")]
    [InlineData("ip", "::ffff:1.2.3.4")]
    [InlineData("sasl", "a@b@c")]
    [InlineData("sasl", "bob")]
    [InlineData("x509", "nonsense")]
    [InlineData("x509", "CN=me")]
    [InlineData("super", "")]
    public void An_invalid_ACL_is_refused(string scheme, string id) =>
        Assert.Equal("Create -114", new TreeDriver().Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [new(31, scheme, id)] }));

    [Theory]
    [InlineData("digest", "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=")]
    [InlineData("ip", "10.0.0.0/8")]
    [InlineData("ip", "10.0.0.0/0")]
    [InlineData("ip", "2001:db8::1/64")]
    [InlineData("ip", "::")]
    [InlineData("ip", "1:2:3:4:5:6:7:8")]
    public void A_valid_ACL_is_accepted(string scheme, string id) =>
        Assert.Equal("Create 0 /a", new TreeDriver().Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [new(31, scheme, id)] }));

    /// <summary>Without a leader, a group uses the rules of the first release until all its members know newer ones.</summary>
    [Theory]
    [InlineData("ip", "::ffff:1.2.3.4", true)]
    [InlineData("sasl", "bob", true)]
    [InlineData("sasl", "a/b@c", true)]
    [InlineData("x509", "CN=me, O=\"a, b\"", true)]
    [InlineData("sasl", "a@b@c", false)]
    [InlineData("x509", "nonsense", false)]
    [InlineData("foo", "x", false)]
    public void An_ACL_that_the_first_release_accepted_is_accepted_under_its_rules(string scheme, string id, bool taken)
    {
        var t = FirstRules();
        var op = new NaiveOp(TreeOp.Create, "/a") { Acl = [new(31, scheme, id)] };
        Assert.Equal(taken ? "Create 0 /a" : "Create -114", t.Do(op));
        Assert.True(t.Tree.ApplySettings(new TreeOptions().Encode()));
        Assert.Equal("Create -114", t.Do(op with { Path = "/b" }));
    }

    [Fact]
    public void The_superuser_can_replace_an_ACL_of_the_first_release_that_matches_no_client()
    {
        var t = Locked(new TreeOptions());
        Assert.Equal("SetAcl -102", t.SetAcl("/a", [new(31, "world", "anyone")]));
        t.Ids = [("super", "")];
        Assert.StartsWith("SetAcl 0", t.SetAcl("/a", [new(31, "world", "anyone")]), StringComparison.Ordinal);
    }

    /// <summary>With PBFT there is no superuser (pbft.md §17 H4).</summary>
    [Fact]
    public void With_PBFT_an_administrator_of_an_ancestor_can_replace_an_ACL_that_matches_no_client()
    {
        var t = Locked(new TreeOptions { IsByzantine = true });
        t.Ids = [("super", "")];
        Assert.Equal("SetData -102", t.Set("/a/b"));
        t.SetAcl("/", [new(31, "digest", "u:h")]);
        Assert.Equal("SetAcl -102", t.SetAcl("/a/b", [new(31, "world", "anyone")]));
        t.Ids = [("digest", "u:h")];
        Assert.StartsWith("SetAcl 0", t.SetAcl("/a/b", [new(31, "world", "anyone")]), StringComparison.Ordinal);
        t.Do(new NaiveOp(TreeOp.Create, "/own") { Acl = [new(31, "digest", "v:h")] });
        Assert.Equal("SetAcl -102", t.SetAcl("/own", [new(31, "world", "anyone")])); // a client can have this identity
        t.Do(new NaiveOp(TreeOp.Create, "/frozen") { Acl = [new(1, "world", "anyone")] });
        Assert.Equal("SetAcl -102", t.SetAcl("/frozen", [new(31, "world", "anyone")])); // this ACL deliberately has no administrator
    }

    private static TreeDriver FirstRules(TreeOptions? started = null)
    {
        var t = new TreeDriver(started);
        Assert.True(t.Tree.ApplySettings(new TreeOptions { Rules = TreeOptions.FirstRules }.Encode()));
        return t;
    }

    /// <summary>Creates /a and /a/b with ACLs that only the first release accepted.</summary>
    private static TreeDriver Locked(TreeOptions started)
    {
        var t = FirstRules(started);
        t.Create("/a");
        t.Do(new NaiveOp(TreeOp.Create, "/a/b") { Acl = [new(31, "x509", "CN=me"), new(1, "world", "anyone")] });
        t.SetAcl("/a", [new(31, "sasl", "bob")]);
        Assert.True(t.Tree.ApplySettings(t.Tree.Settings));
        return t;
    }

    [Fact]
    public void Null_and_empty_ACLs_are_refused()
    {
        Assert.Equal("Create -114", new TreeDriver().Do(new NaiveOp(TreeOp.Create, "/a") { Acl = null }));
        Assert.Equal("Create -114", new TreeDriver().Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [] }));
    }

    [Fact]
    public void The_auth_scheme_is_replaced_by_each_authenticated_id()
    {
        var t = new TreeDriver { Ids = [("ip", "127.0.0.1"), ("digest", "u:h"), ("sasl", "bob"), ("super", "")] }; // row 103
        t.Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [new(5, "auth", "ignored"), new(1, "world", "anyone"), new(5, "auth", "ignored")] });
        Assert.Equal("5:digest:u:h|5:sasl:bob|1:world:anyone", TreeText.AclText(t.Tree, t.Tree.Access(t.Node("/a")))); // row 105
    }

    [Theory]
    [InlineData("ip", "10.0.0.0/8", "ip", "10.9.9.9", true)]
    [InlineData("ip", "10.0.0.0/8", "ip", "11.9.9.9", false)]
    [InlineData("ip", "10.0.0.0/0", "ip", "11.9.9.9", true)]
    [InlineData("ip", "10.0.0.1", "ip", "10.0.0.1", true)]
    [InlineData("ip", "10.0.0.1", "ip", "::1", false)]
    [InlineData("ip", "2001:db8::/32", "ip", "2001:db8:1:2:3:4:5:6", true)]
    [InlineData("ip", "2001:db8::/32", "ip", "2001:db9::", false)]
    [InlineData("ip", "::1", "ip", "0:0:0:0:0:0:0:1", true)]
    [InlineData("digest", "u:h", "digest", "u:h", true)]
    [InlineData("digest", "u:h", "sasl", "u:h", false)]
    [InlineData("digest", "u:h", "digest", "u:i", false)]
    [InlineData("sasl", "bob", "sasl", "super", true)]
    [InlineData("digest", "u:h", "super", "", true)]
    [InlineData("world", "anyone", "ip", "1.1.1.1", true)]
    public void An_ACL_matches_the_expected_identities(string scheme, string id, string mine, string myId, bool passes)
    {
        var t = FirstRules();
        t.Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [new(TreePerms.Read | TreePerms.Admin, scheme, id)] });
        int access = t.Tree.Access(t.Node("/a"));
        var ids = Identities.Encode([(mine, myId)]);
        Assert.Equal(passes, t.Tree.Allows(access, TreePerms.Read, ids));
        Assert.Equal(passes, t.Tree.Allows(access, TreePerms.Read | TreePerms.Write, ids)); // any one of the permissions suffices
        Assert.Equal(passes && mine == "super", t.Tree.Allows(access, TreePerms.Write, ids));
        t.Tree.Allows(access, TreePerms.Read, [1, 2, 3, 4]); // a malformed identity list must not throw
    }

    [Fact]
    public void Permissions_are_checked_on_the_right_node()
    {
        var t = new TreeDriver();
        t.Create("/p");
        t.Do(new NaiveOp(TreeOp.Create, "/p/x") { Acl = [new(0, "world", "anyone")] }); // rows 106, 107
        Assert.Equal("SetData -102", t.Set("/p/x"));
        Assert.Equal("Create -102", t.Create("/p/x/y"));
        Assert.Equal("SetAcl -102", t.SetAcl("/p/x", [new(31, "world", "anyone")]));
        Assert.Equal("Failed[Check -102]", t.Multi(new NaiveOp(TreeOp.Check, "/p/x")));
        Assert.Equal("Delete 0", t.Delete("/p/x"));
        t.Create("/p/z");
        t.SetAcl("/p", [new(31 & ~TreePerms.Delete, "world", "anyone")]);
        Assert.Equal("Delete -102", t.Delete("/p/z"));
        Assert.Equal("Delete -102", t.Delete("/p/none"));
        var open = new TreeDriver(new TreeOptions { SkipAcl = true });
        open.Do(new NaiveOp(TreeOp.Create, "/p") { Acl = [new(0, "world", "anyone")] });
        Assert.StartsWith("SetData 0", open.Set("/p"));
    }

    [Fact]
    public void Unused_ACLs_are_freed()
    {
        var t = new TreeDriver();
        long bytes = t.Tree.EncodedBytes;
        for (int i = 0; i < 100; i++)
        {
            t.Do(new NaiveOp(TreeOp.Create, "/a") { Acl = [new(31, "world", "anyone"), new(31, "digest", "u:" + i)] });
            t.SetAcl("/a", [new(31, "world", "anyone"), new(31, "digest", "v:" + i)]);
            t.Do(new NaiveOp(TreeOp.Create, "/zookeeper") { Acl = [new(31, "digest", "w:" + i)] });
            t.Multi(new NaiveOp(TreeOp.Create, "/b") { Acl = [new(31, "digest", "x:" + i)] }, new NaiveOp(TreeOp.Delete, "/none"));
            t.Delete("/a");
        }
        Assert.Equal(bytes, t.Tree.EncodedBytes);
    }

    [Fact]
    public void The_superuser_needs_no_ACL()
    {
        var t = new TreeDriver();
        t.Do(new NaiveOp(TreeOp.Create, "/p") { Acl = [new(0, "world", "anyone")] });
        t.Ids = [("super", ""), ("ip", "127.0.0.1")];
        Assert.StartsWith("SetData 0", t.Set("/p")); // row 110
        Assert.Equal("Create 0 /p/x", t.Create("/p/x"));
        Assert.Equal(Encoding.UTF8.GetBytes("x"), t.Tree.Name(t.Node("/p/x")).ToArray());
    }

    /// <summary>
    /// A member may claim any identity for its clients, but gets no more access than an anonymous client (pbft.md §17 H4).
    /// </summary>
    [Fact]
    public void With_PBFT_there_is_no_superuser_and_only_a_signature_proves_a_key()
    {
        var key = PublicKey.Of([.. Enumerable.Range(1, PublicKey.Bytes).Select(i => (byte)i)]);
        var t = new TreeDriver(new TreeOptions { IsByzantine = true });
        t.Tree.ApplySettings(t.Tree.Settings);
        Assert.Equal("Create 0 /p", t.Do(new NaiveOp(TreeOp.Create, "/p") { Acl = [new(31, "key", key.ToString())] }));
        foreach (var claimed in new[] { ("super", ""), ("sasl", "super"), ("key", key.ToString()) })
        {
            t.Ids = [claimed];
            Assert.Equal("SetData -102", t.Set("/p"));
            Assert.False(t.Tree.Allows(t.Tree.Access(t.Node("/p")), TreePerms.Read, Identities.Encode([claimed])));
        }
        t.Key = key;
        Assert.StartsWith("SetData 0", t.Set("/p"));
        Assert.Equal("Create 0 /mine", t.Do(new NaiveOp(TreeOp.Create, "/mine") { Acl = [new(31, "auth", "")] }));
        var answer = new ByteWriter();
        t.Tree.Answer(key, "/mine"u8, answer);
        Assert.Equal(TreeError.Ok, new ByteReader(answer.Written).Int32());
        answer.Clear();
        t.Tree.Answer(PublicKey.Of([.. Enumerable.Range(2, PublicKey.Bytes).Select(i => (byte)i)]), "/mine"u8, answer);
        Assert.Equal(TreeError.NoAuth, new ByteReader(answer.Written).Int32());
        Assert.Equal("Create -114", t.Do(new NaiveOp(TreeOp.Create, "/r") { Acl = [new(31, "key", "no key")] }));
        Assert.Equal("Create -114", new TreeDriver().Do(new NaiveOp(TreeOp.Create, "/r") { Acl = [new(31, "key", key.ToString())] })); // ZooKeeper knows no such scheme
    }
}

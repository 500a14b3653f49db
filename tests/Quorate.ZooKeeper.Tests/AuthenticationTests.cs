using System.Security.Cryptography;
using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper.Tests.Support;

namespace Quorate.ZooKeeper.Tests;

/// <summary>SASL logins, certificate identities and enforced authentication (access.md §6).</summary>
public sealed class AuthenticationTests : ICredentials, IAudit
{
    private readonly Dictionary<string, string> _passwords = new()
    {
        ["bob"] = "secret",
        ["root"] = "secret",
        ["super"] = "secret",
    };
    private readonly List<string> _audited = [];
    private string _subject = "",
        _nonce = "";

    string ICredentials.SubjectOf(Connection connection) => _subject;

    string ICredentials.NewNonce() => _nonce += "n";

    bool ICredentials.IsKerberos(ReadOnlySpan<byte> token) => !KerberosToken.RequestOf(token).IsEmpty;

    SaslResult ICredentials.Verify(string nonce, ReadOnlySpan<byte> response) => DigestMd5.Verify(nonce, response, _passwords);

    void IAudit.Changed(in AuditedChange change) => _audited.Add($"{change.Who} {change.What} {change.Outcome}");

    [Fact]
    public void A_login_gives_the_identity_of_the_user_and_never_the_authzid()
    {
        var server = CreateServer(new() { SaslSuperUsers = ["root"] });
        RawClient bob = server.Connect(),
            super = server.Connect(),
            root = server.Connect();
        Assert.StartsWith("rspauth=", LogIn(bob, "bob").Text, StringComparison.Ordinal);
        bob.Create("/own", acls: [new(31, "auth", "")]);
        Assert.Equal("sasl:bob create done", Assert.Single(_audited));
        bob.Create("/roots", acls: [new(31, "sasl", "root")]);
        bob.Create("/shut", acls: [new(0, "world", "anyone")]);
        LogIn(super, "super");
        LogIn(root, "root");
        Assert.Equal((-102, -102, -102), Reads(server.Connect()));
        Assert.Equal((0, -102, -102), Reads(bob));
        Assert.Equal((0, 0, -102), Reads(super));
        Assert.Equal((0, 0, 0), Reads(root));
        Assert.Equal((-115, true), (Send(bob, "").Error, bob.IsClosed));

        static (int, int, int) Reads(RawClient c) => (c.GetData("/own").Error, c.GetData("/roots").Error, c.GetData("/shut").Error);
    }

    [Theory]
    [InlineData("bob", "wrong", false, "ip", -115)]
    [InlineData("un\nknown", "", false, "ip", -115)]
    [InlineData("bob", "wrong", true, "sasl", -124)]
    [InlineData("bob", "wrong", true, "ip", 0)]
    public void A_failed_login_is_audited_and_cannot_be_repeated(string user, string password, bool allowFailed, string required, int error)
    {
        var client = CreateServer(new() { AllowsFailedSasl = allowFailed, RequiredSchemes = [required] }).Connect();
        var reply = LogIn(client, user, password);
        Assert.Equal((error, "FFFFFFFF", error != 0), (reply.Error, Convert.ToHexString(reply.Body), client.IsClosed));
        Assert.Matches("^[^\n]* login refused: its SASL login failed: the user [^\n]*$", Assert.Single(_audited));
        if (client.IsClosed)
            return;
        Send(client, Response("bob"));
        Assert.Equal(ErrorCode.InvalidAcl, client.Create("/own", acls: [new(31, "auth", "")]).Error);
    }

    [Fact]
    public void A_response_is_valid_only_on_its_own_connection()
    {
        var server = CreateServer(new());
        RawClient first = server.Connect(),
            second = server.Connect();
        Assert.Equal(0, LogIn(first, "bob").Error);
        string captured = Response("bob");
        Assert.StartsWith("realm=", Send(second, captured).Text, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.AuthFailed, Send(second, captured).Error);
    }

    [Fact]
    public void Malformed_and_oversized_responses_are_refused()
    {
        string valid = Response("bob");
        Assert.True(IsAccepted(valid.PadRight(DigestMd5.MaxResponseBytes)));
        Assert.False(IsAccepted(valid.PadRight(DigestMd5.MaxResponseBytes + 1)));
        foreach (string more in (string[])[",Username=root", ",qop=auth-conf", ",nc=00000002", ",x=\"\\", ",x=\"y\"z", ",=", ",x"])
            Assert.False(IsAccepted(valid + more), more);
        for (int i = 0; i < valid.Length; i++)
        {
            Assert.False(IsAccepted(valid[..i]));
            foreach (char c in "!\0\u00ff")
                Assert.False(IsAccepted(valid[..i] + c + valid[(i + 1)..]));
        }

        bool IsAccepted(string response) => DigestMd5.Verify(_nonce, Encoding.Latin1.GetBytes(response), _passwords).IsAccepted;
    }

    [Fact]
    public void Every_request_before_a_required_login_closes_the_connection()
    {
        var server = CreateServer(new() { RequiredSchemes = ["sasl", "x509"] });
        foreach (int op in Enumerable.Range(-11, 130).Except([OpCode.Auth, OpCode.Sasl]))
        {
            var client = server.Connect();
            TreeRowTests.Authenticate(client, "digest", "bob:secret");
            Send(client, "");
            Assert.Equal((-124, true), (client.Ask(op, RawClient.CreateBody("/a")).Error, client.IsClosed));
        }
        var bob = server.Connect();
        LogIn(bob, "bob");
        Assert.Equal(0, bob.Create("/a").Error);
        _subject = "CN=a";
        Assert.Equal(0, server.Connect().Exists("/a").Error);
    }

    [Fact]
    public void A_certificate_is_an_identity_for_requests_and_watches()
    {
        var server = CreateServer(new() { X509SuperUser = "CN=root" });
        RawClient owner = Connect("CN=a"),
            other = Connect("CN=b"),
            root = Connect("CN=root"),
            plain = Connect("");
        foreach (var client in (RawClient[])[other, root, plain])
            client.Exists("/a", watch: true);
        Assert.Equal(0, owner.Create("/a", acls: [new(31, "auth", "")]).Error);
        Assert.Equal((0, 1, 0), (other.TakeFrames().Count, root.TakeFrames().Count, plain.TakeFrames().Count));
        Assert.Equal((0, -102, 0), (owner.SetData("/a", "x").Error, other.SetData("/a", "x").Error, root.SetData("/a", "x").Error));
        Assert.Equal((0, -115), (TreeRowTests.Authenticate(owner, "x509", "").Error, TreeRowTests.Authenticate(plain, "x509", "").Error));

        RawClient Connect(string subject)
        {
            _subject = subject;
            return server.Connect();
        }
    }

    [Theory]
    [InlineData("sasl", "bob", "a@b@c")]
    [InlineData("x509", "CN=a", "nonsense")]
    public void Replicated_settings_enable_a_scheme_and_a_parents_administrator_cannot_take_it_over(string scheme, string id, string bad)
    {
        var server = new TestServer(tree: new TreeOptions { IsByzantine = true, Schemes = AclSchemes.All });
        var client = server.Connect();
        byte[] released = Convert.FromHexString("020100000000000000000000");
        Assert.Equal(released, new TreeOptions().Encode());
        Assert.False(server.Tree.ApplySettings([.. released, 4]));
        Assert.True(server.Tree.ApplySettings(released));
        Assert.Equal(ErrorCode.InvalidAcl, client.Create("/a", acls: [new(31, scheme, id)]).Error);
        Assert.True(server.Tree.ApplySettings(server.Tree.Settings));
        Assert.Equal(ErrorCode.InvalidAcl, client.Create("/a", acls: [new(31, scheme, bad)]).Error);
        Assert.Equal(0, client.Create("/a", acls: [new(31, scheme, id)]).Error);
        var takeover = client.Ask(OpCode.SetAcl, static w =>
        {
            w.JuteString("/a");
            RequestWriter.Acl(w, [new(31, "world", "anyone")]);
            w.JuteInt(-1);
        });
        Assert.Equal(ErrorCode.NoAuth, takeover.Error);
    }

    private TestServer CreateServer(AuthenticationRules rules) =>
        new(new() { Authentication = rules with { Sasl = this, X509 = this } }, new() { Schemes = AclSchemes.All }, audit: this);

    private static Frame Send(RawClient client, string token) => client.Ask(OpCode.Sasl, w => w.JuteString(token));

    private Frame LogIn(RawClient client, string user, string password = "secret")
    {
        Send(client, "");
        return Send(client, Response(user, password));
    }

    /// <summary>Answers the newest challenge, and always requests to act as the user root.</summary>
    private string Response(string user, string password = "secret")
    {
        const string uri = "zookeeper/zk-sasl-md5";
        string secret = Encoding.Latin1.GetString(Convert.FromHexString(Md5($"{user}:zk-sasl-md5:{password}")));
        string proof = Md5($"{Md5($"{secret}:{_nonce}:c:root")}:{_nonce}:00000001:c:auth:{Md5("AUTHENTICATE:" + uri)}");
        return $"username=\"{user}\",realm=zk-sasl-md5,nonce=\"{_nonce}\",cnonce=c,authzid=root,digest-uri=\"{uri}\",response={proof}";

        static string Md5(string text) =>
            Convert.ToHexStringLower(CryptographicOperations.HashData(HashAlgorithmName.MD5, Encoding.Latin1.GetBytes(text)));
    }
}

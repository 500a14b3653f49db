using System.Text;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Access;

/// <summary>Tests admission, login and revocation, for typed and gossip clients.</summary>
public class GateTests
{
    private const Right Everything = Right.Read | Right.Write | Right.Hold;

    private static Outcome Change(
        GateClient client,
        string name,
        DataCondition condition = default,
        DataAction action = DataAction.Set,
        string value = "a secret",
        PrimitiveKind kind = PrimitiveKind.Map
    ) => client.Command(kind, name, (byte)DataOperation.Change, w =>
        {
            default(FenceMark).Write(w);
            w.Int32(1);
            new DataChange
            {
                Action = action,
                Condition = condition,
                Value = Encoding.UTF8.GetBytes(value),
            }.Write(w);
        });

    private static Outcome TryLock(GateClient client) => client.Command(PrimitiveKind.Lock, "job", (byte)WaitQueueOperation.Join, w =>
        {
            w.Int32(1);
            w.Int32(1);
            w.Bool(false);
            w.Bool(false);
            w.Text("test");
        });

    private static bool ContainsText(byte[] bytes, string text) => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;

    [Fact]
    public void A_certificate_logs_in_only_as_a_certificate_user()
    {
        var cluster = new GateCluster();
        Assert.All([cluster.Typed(certificate: GateCluster.Admin), cluster.Gossip(certificate: GateCluster.Admin)], client =>
            Assert.Contains("not a user added with --certificate", client.Reason, StringComparison.Ordinal)
        );

        cluster.Users.With(IUsers.Anyone, Proof.None, ("public/", Right.Write));
        var (typed, gossip) = (cluster.Typed(certificate: GateCluster.Admin), cluster.Gossip(certificate: "stranger"));
        Assert.Equal(AnswerCode.NotAllowed, Change(typed, "orders").Code);
        Assert.Equal(AnswerCode.Done, Change(typed, "public/x").Code);
        Assert.Equal(AnswerCode.Done, gossip.Gossip(GossipFrame.Write, "public/x").Code);
        Assert.Equal(["CN=admin", "CN=admin", "stranger"], cluster.Audit.Lines.Select(line => line.Who));
    }

    [Fact]
    public void A_password_logs_in_only_as_a_password_user()
    {
        var cluster = new GateCluster();
        cluster.Users.With("machine", Proof.Certificate, ("", Everything)).With(IUsers.Anyone, Proof.None, ("", Everything));
        foreach (var (user, password) in new[] { ("machine", TestUsers.Password), (GateCluster.Admin, "wrong"), ("unknown", "") })
        {
            Assert.All([cluster.Typed(user, password), cluster.Gossip(user, password)], client =>
                Assert.Equal($"{ClosingReasons.WrongUser}: {user}", client.Reason)
            );
        }
    }

    [Theory]
    [InlineData("removed")]
    [InlineData("new password")]
    [InlineData("fewer permissions")]
    public void Revoking_ends_the_watches_of_open_connections(string change)
    {
        var cluster = new GateCluster();
        cluster.Users.With("ann", Proof.Password, ("orders", Right.Read));
        var (admin, typed, gossip) = (cluster.Typed(GateCluster.Admin), cluster.Typed("ann"), cluster.Gossip("ann"));
        Assert.Equal(AnswerCode.Done, typed.Watch(PrimitiveKind.Map, "orders").Code);
        Assert.Equal(AnswerCode.Done, typed.Watch(PrimitiveKind.Map, "orders", follows: true).Code);

        if (change == "removed")
            cluster.Users.Remove("ann");
        else if (change == "new password")
            cluster.Users.With(cluster.Users.Find("ann")! with { Secret = "new" });
        else
            cluster.Users.With("ann", Proof.Password, ("orders/archive", Right.Read));

        Assert.Equal(AnswerCode.Done, Change(admin, "orders").Code);
        Assert.True(typed.IsClosed && gossip.IsClosed);
        Assert.Equal((byte)MemberFrame.Closing, Assert.Single(typed.Frames)[0]);
    }

    [Fact]
    public void A_user_who_may_only_read_gets_an_interest_without_an_audit_line()
    {
        var cluster = new GateCluster();
        cluster.Users.With("ann", Proof.Password, ("orders", Right.Read));
        var typed = cluster.Typed("ann");
        Assert.Equal(AnswerCode.Done, typed.Watch(PrimitiveKind.Map, "orders", follows: true).Code);
        Assert.Empty(cluster.Audit.Lines);
        Assert.Equal(AnswerCode.NotAllowed, typed.Watch(PrimitiveKind.Map, "prices", follows: true).Code);
        Assert.Equal(1, cluster.Cluster[1].History.Interests);
    }

    [Fact]
    public void More_permissions_apply_without_closing_the_connection()
    {
        var cluster = new GateCluster();
        cluster.Users.With("ann", Proof.Password, ("orders/archive", Right.Write));
        var (typed, gossip) = (cluster.Typed("ann"), cluster.Gossip("ann"));
        cluster.Users.With("ann", Proof.Password, ("orders", Right.Write)).Remove(GateCluster.Admin);
        Assert.Equal(AnswerCode.Done, Change(typed, "orders").Code);
        Assert.Equal(AnswerCode.Done, gossip.Gossip(GossipFrame.Write, "orders").Code);
    }

    [Fact]
    public void The_lock_of_a_removed_user_is_released_when_its_session_expires_and_no_sooner()
    {
        var cluster = new GateCluster();
        cluster.Users.With("ann", Proof.Password, ("job", Right.Hold));
        var ann = cluster.Typed("ann");
        long lastContact = cluster.Cluster.Network.Micros;
        Assert.Equal(AnswerCode.Done, TryLock(ann).Code);
        cluster.Users.Remove("ann");
        var admin = cluster.Typed(GateCluster.Admin);
        for (int attempt = 0; TryLock(admin).Code != AnswerCode.Done; attempt++)
        {
            Assert.True(attempt < 30, "the lock never passed on");
            Assert.False(cluster.Dial().Hello("ann", resumed: ann).IsWelcome); // this attempt does not keep the session alive
            cluster.Cluster.Network.Run(1_000);
        }
        Assert.True(cluster.Cluster.Network.Micros - lastContact >= 10_000_000);
    }

    [Fact]
    public void A_user_who_lost_the_permission_to_hold_can_still_release()
    {
        var cluster = new GateCluster();
        cluster.Users.With("ann", Proof.Password, ("job", Right.Hold));
        var ann = cluster.Typed("ann");
        Assert.Equal(AnswerCode.Done, TryLock(ann).Code);
        cluster.Users.With("ann", Proof.Password);
        var (again, admin) = (cluster.Dial().Hello("ann", resumed: ann), cluster.Typed(GateCluster.Admin));
        Assert.Equal(AnswerCode.No, TryLock(admin).Code);
        Assert.Equal(AnswerCode.Done, again.Command(PrimitiveKind.Lock, "job", (byte)WaitQueueOperation.Leave, w => w.Int64(1)).Code);
        Assert.Equal(AnswerCode.Done, TryLock(admin).Code);
    }

    [Fact]
    public void A_password_that_is_replaced_while_it_is_verified_does_not_log_in()
    {
        var cluster = new GateCluster();
        var client = cluster.Dial();
        client.SendLogin(GateCluster.Admin, TestUsers.Password);
        cluster.Cluster.Network.Until(() => cluster.Users.Checks.Count == 1);
        cluster.Users.With(cluster.Users.Find(GateCluster.Admin)! with { Secret = "new" });
        cluster.Until(() => client.IsClosed);
        Assert.Equal((byte)HandshakeResult.NotServing, Assert.Single(client.Frames)[1]);
    }

    [Fact]
    public void The_password_of_a_client_that_left_is_not_verified()
    {
        var cluster = new GateCluster();
        var client = cluster.Dial();
        client.SendLogin(GateCluster.Admin, "old");
        cluster.Cluster.Network.Until(() => cluster.Users.Checks.Count == 1);
        client.Close();
        cluster.Cluster.Network.Until(() => cluster.Users.Checks.Count == 0, 10);
    }

    [Fact]
    public void A_user_who_may_only_write_gets_no_stored_value()
    {
        var cluster = new GateCluster();
        cluster.Users.With("drop", Proof.Password, ("inbox/", Right.Write));
        var (admin, drop) = (cluster.Typed(GateCluster.Admin), cluster.Typed("drop"));
        Assert.Equal(AnswerCode.Done, Change(admin, "inbox/a").Code);
        Assert.True(ContainsText(Change(admin, "inbox/a", DataCondition.IsAbsent).Rest, "a secret"));
        Assert.True(ContainsText(cluster.Dial().Hello(GateCluster.Admin, resumed: admin).Welcome, "a secret"));

        var refused = Change(drop, "inbox/a", DataCondition.IsAbsent, value: "mine");
        Assert.Equal((AnswerCode.No, false), (refused.Code, ContainsText(refused.Rest, "a secret")));
        Assert.Equal(AnswerCode.Done, Change(drop, "inbox/b", DataCondition.IsAbsent).Code);
        string zero = new('\0', sizeof(long));
        Assert.Equal(
            "user drop does not have permission to read counter \"inbox/n\"",
            Change(drop, "inbox/n", action: DataAction.Add, value: zero, kind: PrimitiveKind.Counter).Reason
        );
        Assert.Equal(AnswerCode.Done, Change(drop, "inbox/n", action: DataAction.Add, value: zero, kind: PrimitiveKind.IdGenerator).Code);

        var resumed = cluster.Dial().Hello("drop", resumed: drop);
        Assert.Equal((true, false), (resumed.IsWelcome, ContainsText(resumed.Welcome, "a secret")));
    }

    [Fact]
    public void A_command_that_waits_for_its_fence_is_audited_with_its_final_outcome()
    {
        var cluster = new GateCluster();
        var admin = cluster.Typed(GateCluster.Admin);
        byte[] name = [.. "gone"u8, 0xFF, .. "night"u8];
        var mark = admin.Command(PrimitiveKind.Map, "orders", (byte)DataOperation.Mark, w => new FenceMark
            {
                Kind = PrimitiveKind.Lock,
                Name = name,
                Token = 1,
            }.Write(w));
        Assert.Contains("the group does not exist", mark.Reason, StringComparison.Ordinal);
        Assert.Equal(AnswerCode.Done, Change(admin, "orders").Code);
        Assert.Equal(
            [("map mark", "refused: " + mark.Reason), ("map change", "done")],
            cluster.Audit.Lines.Select(line => (line.What, line.Outcome))
        );
    }

    [Fact]
    public void Gossip_connections_count_against_the_limit_of_their_address()
    {
        var cluster = new GateCluster(new ServingLimits { MaxClientCnxns = 2 });
        var first = cluster.Gossip(GateCluster.Admin);
        Assert.True(first.IsWelcome && cluster.Gossip(GateCluster.Admin).IsWelcome);
        var third = cluster.Dial();
        cluster.Cluster.Network.Until(() => third.IsClosed, 10);
        first.Close();
        cluster.Cluster.Network.Run(10);
        Assert.True(cluster.Gossip(GateCluster.Admin).IsWelcome);
    }

    [Fact]
    public void A_gossip_connection_must_send_a_small_Hello_in_time()
    {
        var cluster = new GateCluster();
        var (silent, large, loggedIn) = (cluster.Dial(), cluster.Dial(), cluster.Gossip(GateCluster.Admin));
        silent.Send(GossipWire.Magic);
        large.Send([.. GossipWire.Magic, .. BitConverter.GetBytes(ClientAccess.MaxLoginBytes + 1)]);
        cluster.Cluster.Network.Run(10);
        Assert.Equal((false, true), (silent.IsClosed, large.IsClosed));
        cluster.Cluster.Network.Run(cluster.Cluster[1].Limits.HandshakeMillis);
        Assert.Equal((true, false), (silent.IsClosed, loggedIn.IsClosed));
    }
}

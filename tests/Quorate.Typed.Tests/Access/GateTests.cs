using System.Text;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Access;

/// <summary>Admission, login and revocation, for typed and gossip clients alike.</summary>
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

    private static bool Shows(byte[] bytes, string text) => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;

    [Fact]
    public void A_certificate_logs_in_only_as_a_certificate_user()
    {
        var stage = new GateStage();
        Assert.All([stage.Typed(certificate: GateStage.Admin), stage.Gossip(certificate: GateStage.Admin)], client =>
            Assert.Contains("not a user added with --certificate", client.Reason, StringComparison.Ordinal)
        );

        stage.Users.With(IUsers.Anyone, Proof.None, ("public/", Right.Write));
        var (typed, gossip) = (stage.Typed(certificate: GateStage.Admin), stage.Gossip(certificate: "stranger"));
        Assert.Equal(AnswerCode.NotAllowed, Change(typed, "orders").Code);
        Assert.Equal(AnswerCode.Done, Change(typed, "public/x").Code);
        Assert.Equal(AnswerCode.Done, gossip.Gossip(GossipFrame.Write, "public/x").Code);
        Assert.Equal(["CN=admin", "CN=admin", "stranger"], stage.Audit.Lines.Select(line => line.Who));
    }

    [Fact]
    public void A_password_logs_in_only_as_a_password_user()
    {
        var stage = new GateStage();
        stage.Users.With("machine", Proof.Certificate, ("", Everything)).With(IUsers.Anyone, Proof.None, ("", Everything));
        foreach (var (user, password) in new[] { ("machine", TestUsers.Password), (GateStage.Admin, "wrong"), ("unknown", "") })
        {
            Assert.All([stage.Typed(user, password), stage.Gossip(user, password)], client =>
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
        var stage = new GateStage();
        stage.Users.With("ann", Proof.Password, ("orders", Right.Read));
        var (admin, typed, gossip) = (stage.Typed(GateStage.Admin), stage.Typed("ann"), stage.Gossip("ann"));
        Assert.Equal(AnswerCode.Done, typed.Watch(PrimitiveKind.Map, "orders").Code);
        Assert.Equal(AnswerCode.Done, typed.Watch(PrimitiveKind.Map, "orders", follows: true).Code);

        if (change == "removed")
            stage.Users.Remove("ann");
        else if (change == "new password")
            stage.Users.With(stage.Users.Find("ann")! with { Secret = "new" });
        else
            stage.Users.With("ann", Proof.Password, ("orders/archive", Right.Read));

        Assert.Equal(AnswerCode.Done, Change(admin, "orders").Code);
        Assert.True(typed.IsClosed && gossip.IsClosed);
        Assert.Equal((byte)MemberFrame.Closing, Assert.Single(typed.Frames)[0]);
    }

    [Fact]
    public void More_permissions_apply_without_closing_the_connection()
    {
        var stage = new GateStage();
        stage.Users.With("ann", Proof.Password, ("orders/archive", Right.Write));
        var (typed, gossip) = (stage.Typed("ann"), stage.Gossip("ann"));
        stage.Users.With("ann", Proof.Password, ("orders", Right.Write)).Remove(GateStage.Admin);
        Assert.Equal(AnswerCode.Done, Change(typed, "orders").Code);
        Assert.Equal(AnswerCode.Done, gossip.Gossip(GossipFrame.Write, "orders").Code);
    }

    [Fact]
    public void The_lock_of_a_removed_user_passes_on_when_its_session_expires_and_no_sooner()
    {
        var stage = new GateStage();
        stage.Users.With("ann", Proof.Password, ("job", Right.Hold));
        var ann = stage.Typed("ann");
        long lastContact = stage.Stage.Network.Micros;
        Assert.Equal(AnswerCode.Done, TryLock(ann).Code);
        stage.Users.Remove("ann");
        var admin = stage.Typed(GateStage.Admin);
        for (int attempt = 0; TryLock(admin).Code != AnswerCode.Done; attempt++)
        {
            Assert.True(attempt < 30, "the lock never passed on");
            Assert.False(stage.Dial().Hello("ann", resumed: ann).IsWelcome); // and that does not keep the session alive
            stage.Stage.Network.Run(1_000);
        }
        Assert.True(stage.Stage.Network.Micros - lastContact >= 10_000_000);
    }

    [Fact]
    public void A_user_who_lost_the_permission_to_hold_can_still_release()
    {
        var stage = new GateStage();
        stage.Users.With("ann", Proof.Password, ("job", Right.Hold));
        var ann = stage.Typed("ann");
        Assert.Equal(AnswerCode.Done, TryLock(ann).Code);
        stage.Users.With("ann", Proof.Password);
        var (again, admin) = (stage.Dial().Hello("ann", resumed: ann), stage.Typed(GateStage.Admin));
        Assert.Equal(AnswerCode.No, TryLock(admin).Code);
        Assert.Equal(AnswerCode.Done, again.Command(PrimitiveKind.Lock, "job", (byte)WaitQueueOperation.Leave, w => w.Int64(1)).Code);
        Assert.Equal(AnswerCode.Done, TryLock(admin).Code);
    }

    [Fact]
    public void A_password_that_is_replaced_while_it_is_verified_does_not_log_in()
    {
        var stage = new GateStage();
        var client = stage.Dial();
        client.SendLogin(GateStage.Admin, TestUsers.Password);
        stage.Stage.Network.Until(() => stage.Users.Checks.Count == 1);
        stage.Users.With(stage.Users.Find(GateStage.Admin)! with { Secret = "new" });
        stage.Until(() => client.IsClosed);
        Assert.Equal((byte)HandshakeResult.NotServing, Assert.Single(client.Frames)[1]);
    }

    [Fact]
    public void The_password_of_a_client_that_left_is_not_verified()
    {
        var stage = new GateStage();
        var client = stage.Dial();
        client.SendLogin(GateStage.Admin, "old");
        stage.Stage.Network.Until(() => stage.Users.Checks.Count == 1);
        client.Close();
        stage.Stage.Network.Until(() => stage.Users.Checks.Count == 0, 10);
    }

    [Fact]
    public void A_user_who_may_only_write_gets_no_stored_value()
    {
        var stage = new GateStage();
        stage.Users.With("drop", Proof.Password, ("inbox/", Right.Write));
        var (admin, drop) = (stage.Typed(GateStage.Admin), stage.Typed("drop"));
        Assert.Equal(AnswerCode.Done, Change(admin, "inbox/a").Code);
        Assert.True(Shows(Change(admin, "inbox/a", DataCondition.IsAbsent).Rest, "a secret"));
        Assert.True(Shows(stage.Dial().Hello(GateStage.Admin, resumed: admin).Welcome, "a secret"));

        var refused = Change(drop, "inbox/a", DataCondition.IsAbsent, value: "mine");
        Assert.Equal((AnswerCode.No, false), (refused.Code, Shows(refused.Rest, "a secret")));
        Assert.Equal(AnswerCode.Done, Change(drop, "inbox/b", DataCondition.IsAbsent).Code);
        string zero = new('\0', sizeof(long));
        Assert.Equal(
            "user drop lacks the right to read counter \"inbox/n\"",
            Change(drop, "inbox/n", action: DataAction.Add, value: zero, kind: PrimitiveKind.Counter).Reason
        );
        Assert.Equal(AnswerCode.Done, Change(drop, "inbox/n", action: DataAction.Add, value: zero, kind: PrimitiveKind.IdGenerator).Code);

        var resumed = stage.Dial().Hello("drop", resumed: drop);
        Assert.Equal((true, false), (resumed.IsWelcome, Shows(resumed.Welcome, "a secret")));
    }

    [Fact]
    public void A_command_that_waits_for_its_fence_is_audited_with_its_final_outcome()
    {
        var stage = new GateStage();
        var admin = stage.Typed(GateStage.Admin);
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
            stage.Audit.Lines.Select(line => (line.What, line.Outcome))
        );
    }

    [Fact]
    public void Gossip_connections_count_against_the_limit_of_their_address()
    {
        var stage = new GateStage(new ServingLimits { MaxClientCnxns = 2 });
        var first = stage.Gossip(GateStage.Admin);
        Assert.True(first.IsWelcome && stage.Gossip(GateStage.Admin).IsWelcome);
        var third = stage.Dial();
        stage.Stage.Network.Until(() => third.IsClosed, 10);
        first.Close();
        stage.Stage.Network.Run(10);
        Assert.True(stage.Gossip(GateStage.Admin).IsWelcome);
    }

    [Fact]
    public void A_gossip_connection_must_greet_in_time_and_briefly()
    {
        var stage = new GateStage();
        var (silent, large, greeted) = (stage.Dial(), stage.Dial(), stage.Gossip(GateStage.Admin));
        silent.Send(GossipWire.Magic);
        large.Send([.. GossipWire.Magic, .. BitConverter.GetBytes(ClientAccess.MaxLoginBytes + 1)]);
        stage.Stage.Network.Run(10);
        Assert.Equal((false, true), (silent.IsClosed, large.IsClosed));
        stage.Stage.Network.Run(stage.Stage[1].Limits.HandshakeMillis);
        Assert.Equal((true, false), (silent.IsClosed, greeted.IsClosed));
    }
}

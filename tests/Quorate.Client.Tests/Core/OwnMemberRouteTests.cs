using Quorate.Client.Core;
using Quorate.Wire;

namespace Quorate.Client.Tests.Core;

/// <summary>Tests when a session connects to the member in its own process.</summary>
public class OwnMemberRouteTests
{
    private const string Own = "a:1";
    private const ulong Cluster = 7;
    private ulong _serving = Cluster;
    private bool _hasSubscriptions;

    [Theory, InlineData("a:1"), InlineData("b:2"), InlineData("c:3")]
    public void A_session_starts_at_its_own_member_and_stays(string own)
    {
        var harness = Connect(own);
        Assert.Null(SecondsUntilDial(harness));
        Assert.Equal(own, harness.Core.Server);
    }

    [Theory, InlineData("welcome"), InlineData("silence"), InlineData("refusal")]
    public void A_move_keeps_the_locks_whatever_the_own_member_answers(string answer)
    {
        var harness = ConnectElsewhere();
        string other = harness.Core.Server;
        var waiter = new RecordingWaiter();
        harness.Core.Waiters.Enter(waiter);
        harness.Poll();
        harness.Answer(harness.Expect(ClientFrame.Command).Id, CoreHarness.Joined(token: 5));
        harness.LogLines.Clear();

        Assert.Equal((1, Own), (SecondsUntilDial(harness), harness.Core.Server));
        if (answer == "silence")
            SecondsUntilDial(harness);
        else if (answer == "refusal")
        {
            harness.Accept();
            harness.Refuse(HandshakeResult.WrongPassword);
        }
        harness.Connect(last: 1);

        Assert.Equal(answer == "welcome" ? Own : other, harness.Core.Server);
        Assert.Equal(["granted 5"], waiter.Events);
        Assert.StartsWith("connected to", Assert.Single(harness.LogLines));
    }

    [Theory, InlineData(0UL, false), InlineData(Cluster + 1, false), InlineData(Cluster, true)]
    public void A_session_stays_away_while_the_move_would_do_harm(ulong serving, bool hasSubscriptions)
    {
        var harness = ConnectElsewhere();
        (_serving, _hasSubscriptions) = (serving, hasSubscriptions);
        Assert.Null(SecondsUntilDial(harness));
        Assert.Equal(hasSubscriptions ? 1 : 0, harness.LogLines.Count(static line => line.Contains("on the topic \"news\"")));

        (_serving, _hasSubscriptions) = (Cluster, false);
        Assert.NotNull(SecondsUntilDial(harness));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_busy_sender_moves_between_two_messages_unless_it_has_just_subscribed(bool subscribes)
    {
        var harness = ConnectElsewhere();
        var first = new Publication();
        harness.Core.Queries.Submit(first);
        Assert.Null(SecondsUntilDial(harness));

        _hasSubscriptions = subscribes;
        var reply = new ByteReader([]);
        Assert.True(harness.Core.Queries.TryComplete(first.Id, AnswerCode.Done, ref reply));
        harness.Core.Queries.Submit(new Publication());
        harness.Poll();

        Assert.Equal(!subscribes, harness.Core.Server == Own);
        Assert.Single(harness.LogLines, static line => line.Contains("in transit"));
    }

    [Fact]
    public void Returns_become_rarer_until_one_lasts()
    {
        var harness = ConnectElsewhere();
        var waits = new List<double?>();
        for (int i = 0; i < 4; i++)
        {
            waits.Add(SecondsUntilDial(harness));
            harness.Connect();
            if (i == 2)
                Assert.Null(SecondsUntilDial(harness));
            harness.Disconnect();
            harness.Connect();
        }
        Assert.Equal([1, 3, 6, 1], waits);
    }

    /// <summary>Answers pings until the client dials, for at most 100 seconds.</summary>
    private static double? SecondsUntilDial(CoreHarness harness)
    {
        int dials = harness.Network.Dials.Count;
        for (int halves = 1; halves <= 200; halves++)
        {
            harness.Run(CoreHarness.Second / 2);
            if (harness.Network.Dials.Count > dials)
                return halves / 2.0;
            foreach (var ping in harness.Read().Where(static sent => sent.Kind == ClientFrame.Ping))
                harness.Pong(ping.Id);
        }
        return null;
    }

    private CoreHarness Connect(string own)
    {
        var harness = new CoreHarness(new OwnMember(own, _ => _serving, () => _hasSubscriptions ? "news" : null), []) { Cluster = Cluster };
        harness.Connect();
        return harness;
    }

    private CoreHarness ConnectElsewhere()
    {
        var harness = Connect(Own);
        harness.Disconnect();
        harness.Connect();
        Assert.NotEqual(Own, harness.Core.Server);
        return harness;
    }

    private sealed class Publication() : Query(MessageLimits.Kind, [1], (byte)MessageOperation.Publish)
    {
        protected internal override bool IsUnrepeatable => true;

        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) { }

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }
}

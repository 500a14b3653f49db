using Quorate.Protocols.Pbft;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Where nobody leads, echoes of a quorum prove that a member may serve (pbft.md §17 H3). A member that has much to do hears them in time
/// all the same; one that was away answers nobody before it has looked for them.
/// </summary>
public sealed class ProofStories
{
    private readonly KeyedStage _stage = new();

    private void RunServed(KeyedMember member, int millis)
    {
        for (; millis > 0; millis--)
        {
            _stage.Network.Run(1);
            Assert.True(member.Member.Sessions.Serving, $"it stopped serving {millis} ms before the end");
        }
    }

    [Fact]
    public void A_member_is_heard_while_the_signatures_of_a_burst_are_verified()
    {
        _stage[2].SignaturesWait = true;
        RunServed(_stage[2], 3_000);
        _stage[2].SignaturesWait = false;
        _stage[1].SignaturesWait = _stage[3].SignaturesWait = _stage[4].SignaturesWait = true;
        RunServed(_stage[2], 3_000);
    }

    /// <summary>1 A turn takes long. 2 What proves the member came meanwhile. 3 By what it knew before, its time is over.</summary>
    [Fact]
    public void A_member_whose_turn_was_long_reads_what_came_before_it_hangs_up()
    {
        for (int phase = 0; phase < 12; phase++)
        {
            _stage.Network.Run(300 + 9 * phase);
            _stage[2].Endpoint.Stopped = true;
            _stage.Network.Run(480);
            _stage[2].Endpoint.Stopped = false;
            RunServed(_stage[2], 1);
        }
    }

    /// <summary>A beat's time is that of the turn in which it goes out: at the end of a long one it would be old at once.</summary>
    [Fact]
    public void A_late_beat_goes_out_before_anything_is_read()
    {
        var member = _stage[2];
        var core = (PbftCore)member.Member.Host!.Core;
        long SentAtABeginning()
        {
            long round = core.State.Round;
            member.BeginTurn(_stage.Network.Now);
            long sent = core.State.Round - round;
            member.Poll(_stage.Network.Now);
            return sent;
        }

        _stage.Network.Run(200);
        Assert.Equal(0, SentAtABeginning());
        member.Endpoint.Stopped = true;
        _stage.Network.Run(150);
        Assert.Equal(1, SentAtABeginning());
        Assert.Equal(0, SentAtABeginning());
    }

    [Fact]
    public void A_member_that_slept_past_its_permission_reads_no_client_before_it_hangs_up()
    {
        var stage = new SessionStage();
        stage.Order();
        stage.Network.Until(() => stage.Nodes.TrueForAll(n => n.Sessions.Serving));
        var client = stage.Welcome(stage[2]);
        stage.Network.Sleep(10_000);
        stage[2].BeginTurn(stage.Network.Now);
        Assert.True(stage[2].Sessions.IsSilent);
        Assert.Null(client.HungUp);
        stage[2].Poll(stage.Network.Now);
        Assert.NotNull(client.HungUp);
        Assert.False(stage[2].Sessions.Serving);
        Assert.False(stage[2].Sessions.IsSilent);
    }

    /// <summary>
    /// 1 Two clients are at a member, and one of them has not spoken for long. 2 The member hears nobody any more. 3 The leader would end
    /// the quiet one's session first, so it must be told first.
    /// </summary>
    [Fact]
    public void A_silent_member_hangs_up_who_spoke_least_lately_first()
    {
        var stage = new SessionStage();
        stage.Lead(stage[1]);
        var quiet = stage.Welcome(stage[2]);
        var lively = stage.Welcome(stage[2]);
        for (int i = 0; i < 36; i++)
        {
            stage.Network.Run(100);
            lively.Touch();
        }
        Assert.Null(quiet.HungUp);
        stage[2].MayServeUntil = stage.Network.Micros;
        stage.Network.Run(1100);
        Assert.NotNull(quiet.HungUp);
        Assert.Null(lively.HungUp);
        stage.Network.Run(200);
        Assert.NotNull(lively.HungUp);
    }
}

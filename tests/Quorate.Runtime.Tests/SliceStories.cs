using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>The end of a session that owns very much takes several turns; nothing comes between, and nobody misses a heartbeat.</summary>
public class SliceStories
{
    private static MemberStage Formed()
    {
        var stage = new MemberStage(3);
        stage.StartAll(1, 2, 3);
        stage.Network.Until(() => stage.HasLeader && stage.Residents.TrueForAll(r => r.Member.Sessions.Serving));
        return stage;
    }

    /// <summary>1 A session begins to end. 2 Another client writes. 3 The write is applied behind the end, everywhere.</summary>
    [Fact]
    public void A_write_waits_until_an_ended_session_is_gone()
    {
        var stage = Formed();
        var leader = stage.Leader;
        var (leaving, staying) = (stage.Welcome(leader), stage.Welcome(leader));
        long session = leaving.Session;
        foreach (var r in stage.Residents)
            r.Machine.EndTurns = 20;
        ulong term = leader.Member.Status.Term;
        leaving.Close();
        staying.Write("after");
        bool applying = false;
        stage.Network.Until(() =>
        {
            foreach (var r in stage.Residents)
            {
                applying |= r.Member.Sessions.IsApplying;
                Assert.Equal(r.Machine.Ended.Count > 0, r.Machine.Ended.Contains(session));
                if (r.Machine.Ended.Count == 0)
                    Assert.Empty(r.Machine.Written);
            }
            return stage.Residents.TrueForAll(r => r.Machine.Written.Count == 1);
        });
        Assert.True(applying);
        Assert.Equal(term, stage.Leader.Member.Status.Term);
    }

    /// <summary>1 A leader dies while it prepares the end of a session. 2 The others end it, once.</summary>
    [Fact]
    public void A_leader_that_dies_between_two_slices_leaves_the_end_to_the_others()
    {
        var stage = Formed();
        var leader = stage.Leader;
        var client = stage.Welcome(stage.Residents.First(r => r != leader));
        long session = client.Session;
        leader.Machine.EndTurns = int.MaxValue;
        client.Close();
        stage.Network.Until(() => leader.Member.Sessions.IsBusy);
        Assert.Empty(leader.Machine.Ended);
        leader.Endpoint.Kill();
        stage.Network.Until(() => stage.Residents.Where(r => r != leader).All(r => r.Machine.Ended.Count > 0), 30_000);
        Assert.All(stage.Residents.Where(r => r != leader), r => Assert.Equal([session], r.Machine.Ended));
    }
}

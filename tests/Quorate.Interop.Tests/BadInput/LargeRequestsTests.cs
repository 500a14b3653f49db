using Quorate.Interop.Tests.Ground;
using Quorate.Interop.Tests.Wire;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>jute.maxbuffer, raised as far as it goes: a request becomes one log entry.</summary>
public sealed class LargeRequestsTests
{
    private const int Largest = 4_186_112;

    [InteropFact(Needs.Quorate)]
    public void The_largest_request_is_kept_over_a_kill_in_log_and_snapshot()
    {
        var setting = new Setting { More = ["--set", "jute.maxbuffer=" + Largest, "--set", "snapshotDueBytes=65536"] };
        using var ensemble = Ensemble.Start(zookeeper: false, 1, setting);
        var member = ensemble[0];
        var data = new byte[Largest - 8 - Op.CreateBody("/n0", [], Acl.Open, 0).Length];
        new Random(5).NextBytes(data);
        using (var s = new RawSession(member.Port))
        {
            for (var i = 0; i < 5; i++) _ = s.Must(Op.Create, Op.CreateBody("/n" + i, data, Acl.Open, 0));
            // One byte more, and the log says what to do. The member disconnects on reading the length, so sending the rest could fail.
            s.Connection.Send(RawConnection.Request(99, Op.Create, Op.CreateBody("/m0", [.. data, 1], Acl.Open, 0)).AsSpan(0, 64));
            Assert.Empty(s.Connection.ReadToEnd());
        }
        for (var end = DateTime.UtcNow.AddSeconds(20); DateTime.UtcNow < end && !Said(member, "Raise jute.maxbuffer");) Thread.Sleep(20);
        Assert.True(Said(member, "larger than jute.maxbuffer allows: 4,186,113 bytes; the limit is 4,186,112. Raise"), member.Words());
        member.Kill();
        member.Start();
        member.WaitUntilServing(60);
        using var again = new RawSession(member.Port);
        for (var i = 0; i < 5; i++) Assert.Equal(data, new JuteReader(again.Must(Op.GetData, Op.PathWatch("/n" + i, false)).Body).Buffer());
        again.Close();
    }

    private static bool Said(Member member, string what) =>
        (member.Child!.OutText + member.Child.ErrText).Contains(what, StringComparison.Ordinal);
}

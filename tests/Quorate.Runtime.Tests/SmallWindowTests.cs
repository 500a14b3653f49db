using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>Tests a leader that holds requests back, because its budget allows only one at a time (sessions.md §4.3).</summary>
public sealed class SmallWindowTests
{
    private const int Backlog = 20;

    private readonly SessionCluster _cluster = new(options: static _ => new() { TotalWindowBytes = Limits.MaxEntryBytes });

    public SmallWindowTests() => _cluster.Lead(_cluster[1]);

    [Fact]
    public void The_leaders_own_writes_do_not_starve_other_members()
    {
        var other = _cluster.OpenSession(_cluster[2]);
        HoldBackWrites();
        other.Write("other");

        ReleaseWrites();

        Assert.InRange(_cluster[1].Machine.Written.IndexOf("other"), 0, 1);
    }

    [Fact]
    public void Sessions_expire_while_writes_are_held_back()
    {
        _cluster.OpenSession(_cluster[2]);
        HoldBackWrites();
        _cluster.Network.Run(10_000);
        int last = _cluster.Last;

        ReleaseWrites();

        Assert.Equal(CommandKind.Expire, _cluster.KindAt(last + 1));
    }

    [Theory, InlineData(1), InlineData(3)]
    public void An_attach_that_is_held_back_still_goes_before_expiry(int member)
    {
        var client = _cluster.OpenSession(_cluster[2]);
        HoldBackWrites();
        client.MoveTo(_cluster[member].Sessions);
        _cluster.Network.Run(10_000);
        int last = _cluster.Last;

        ReleaseWrites();

        Assert.NotEqual(CommandKind.Expire, _cluster.KindAt(last + 1));
    }

    private void HoldBackWrites()
    {
        var own = _cluster.OpenSession(_cluster[1], timeoutMillis: 40_000);
        _cluster.MayPropose = 0;
        for (int i = 0; i < Backlog; i++)
            own.Write("own");
    }

    private void ReleaseWrites()
    {
        _cluster.Network.Run(100);
        _cluster.MayPropose = (int)Limits.MaxUncommittedBytes;
        _cluster.Network.Until(() => _cluster[1].Machine.Written.Count >= Backlog);
    }
}

using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Support;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Tests the loss of acknowledged writes with a primary (primary-backup.md §7). Member 3 takes over without two writes that were
/// acknowledged to a client at member 2.
/// </summary>
public class HistoryLossTests
{
    private readonly SessionCluster _cluster = new(3, _ => new SessionOptions { MaxTimeoutMillis = 5_000 });
    private readonly SessionClient _client;

    public HistoryLossTests()
    {
        _cluster.Lead(_cluster[1]);
        _client = _cluster.OpenSession(_cluster[2]);
        _client.Write("kept");
        _cluster.Network.Until(() => _cluster.Nodes.TrueForAll(n => n.Machine.Written.Count == 1));
        _cluster[3].HeldAt = _cluster.Last;
        _client.Write("lost");
        _client.Write("lost, too");
        _cluster.Network.Until(() => _client.Received.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 3);
        _cluster.CutTo(_cluster[3].HeldAt);
        _cluster[3].HeldAt = long.MaxValue;
        _cluster[1].InstallFrom(_cluster[3]);
        _cluster[2].InstallFrom(_cluster[3]);
    }

    [Fact]
    public void Sessions_end_when_history_may_have_been_lost()
    {
        _cluster.Lead(_cluster[3], HistoryLoss.Possible);
        var back = _client.MoveTo(_cluster[1].Sessions);
        _cluster.Network.Until(() => back.Verdict is not null);
        Assert.Equal(AttachStatus.UnknownSession, back.Verdict);
    }

    [Fact]
    public void A_member_whose_state_was_rolled_back_can_write_again()
    {
        _cluster.Lead(_cluster[3], HistoryLoss.Possible);
        var next = _cluster.OpenSession(_cluster[2]);
        Assert.NotEqual(_client.Session, next.Session);
        next.Write("new");
        _cluster.Network.Until(() => _cluster[2].Machine.Written.Count == 2);
        Assert.Equal(["kept", "new"], _cluster[3].Machine.Written);
        Assert.Equal(0, _cluster[2].Sessions.WindowBytes);
    }

    /// <summary>An operator has chosen the new primary. A client may still rely on a lock that the lost members granted.</summary>
    [Fact]
    public void After_an_operator_accepts_a_loss_no_client_is_served_until_all_old_sessions_have_timed_out()
    {
        long began = _cluster.Network.Micros;
        _cluster.Lead(_cluster[3], HistoryLoss.Accepted); // returns when all members serve
        Assert.InRange(_cluster.Network.Micros - began, 5_000_000, 20_000_000);
        Assert.Equal(0, _cluster[3].Sessions.SessionCount);
    }
}

using Quorate.Runtime.Frontends;
using Quorate.Runtime.Sessions;
using Quorate.Runtime.Tests.Harness;

namespace Quorate.Runtime.Tests;

/// <summary>
/// Answers were lost with a primary (primary-backup.md §7): member 3 leads behind two writes that a client at member 2 was told of.
/// </summary>
public class LossStories
{
    private readonly SessionStage _stage = new(3, _ => new SessionOptions { MaxTimeoutMillis = 5_000 });
    private readonly SessionClient _client;

    public LossStories()
    {
        _stage.Lead(_stage[1]);
        _client = _stage.Welcome(_stage[2]);
        _client.Write("kept");
        _stage.Network.Until(() => _stage.Nodes.TrueForAll(n => n.Machine.Written.Count == 1));
        _stage[3].HeldAt = _stage.Last;
        _client.Write("lost");
        _client.Write("lost, too");
        _stage.Network.Until(() => _client.Heard.Count(h => h.StartsWith("applied", StringComparison.Ordinal)) == 3);
        _stage.CutTo(_stage[3].HeldAt);
        _stage[3].HeldAt = long.MaxValue;
        _stage[1].InstallFrom(_stage[3]);
        _stage[2].InstallFrom(_stage[3]);
    }

    [Fact]
    public void Who_held_something_there_is_told_that_it_is_lost()
    {
        _stage.Lead(_stage[3], HistoryLoss.Possible);
        var back = _client.MoveTo(_stage[1].Sessions);
        _stage.Network.Until(() => back.Verdict is not null);
        Assert.Equal(AttachStatus.UnknownSession, back.Verdict);
    }

    [Fact]
    public void A_member_whose_state_went_back_goes_on_writing()
    {
        _stage.Lead(_stage[3], HistoryLoss.Possible);
        var next = _stage.Welcome(_stage[2]);
        Assert.NotEqual(_client.Session, next.Session);
        next.Write("new");
        _stage.Network.Until(() => _stage[2].Machine.Written.Count == 2);
        Assert.Equal(["kept", "new"], _stage[3].Machine.Written);
        Assert.Equal(0, _stage[2].Sessions.WindowBytes);
    }

    /// <summary>An operator named who goes on: a lock that was granted by those who are gone may still be believed in.</summary>
    [Fact]
    public void After_an_operators_word_nobody_is_let_in_before_all_that_was_held_has_timed_out()
    {
        long began = _stage.Network.Micros;
        _stage.Lead(_stage[3], HistoryLoss.Accepted); // until all serve
        Assert.InRange(_stage.Network.Micros - began, 5_000_000, 20_000_000);
        Assert.Equal(0, _stage[3].Sessions.SessionCount);
    }
}

using Quorate.Primitives;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Requests and renews the interests of one connection's follows, with one request in flight at a time (watches.md §2).</summary>
/// <param name="settled">Receives each follow when its interest has been applied, or will not be requested.</param>
internal sealed class InterestRequests(TypedConnection client, Action<RowFollow> settled)
{
    private readonly Queue<RowFollow> _waiting = new();
    private readonly List<RowFollow> _submitted = [];

    /// <summary>The number of new interests in flight, which count against the member's limit.</summary>
    private int _reserved;

    private bool _awaitsWindow;

    /// <summary>Determines whether a follow needs changes. The readers of the other kinds need only the current rows.</summary>
    public static bool NeedsInterest(RowFollow follow) =>
        follow.Range.Kind is not (PrimitiveKind.Log or PrimitiveKind.Countdown or PrimitiveKind.Groups);

    /// <summary>Determines whether the interest of a follow is missing or due for renewal, and may be requested now.</summary>
    public bool ShouldRequest(RowFollow follow)
    {
        if (!NeedsInterest(follow))
            return false;
        var sessions = client.Sessions;
        return client.Frontend.Store.Interests.IsDue(follow.History.Id)
            && client.Frontend.Cluster.Rules.Level >= Since.WatchInterests
            && sessions.HasDiskSpace
            && (follow.History.HasInterest || (sessions.HasMemory && client.Shares.Memory.HasSpaceForInterest));
    }

    /// <summary>Queues a follow for the next <see cref="Submit"/>.</summary>
    public void Add(RowFollow follow) => _waiting.Enqueue(follow);

    public void Submit()
    {
        if (_waiting.Count == 0 || _submitted.Count > 0 || _awaitsWindow || !client.IsOpen || client.IsEndingSession)
            return;
        if (!client.Sessions.WindowOpen)
        {
            _awaitsWindow = true;
            client.Frontend.HistoryKeeper.AwaitingWindow.Enqueue(this);
            return;
        }
        while (client.IsOpen && _submitted.Count < WatchInterests.MaxPerRequest && _waiting.TryDequeue(out var follow))
            Take(follow);
        if (_submitted.Count == 0 || !client.IsOpen)
            return;
        var request = client.Frontend.Request;
        request.Clear();
        WatchInterests.BeginRequest(request);
        foreach (var follow in _submitted)
            request.UInt64(follow.History.Id);
        client.Submit(WatchInterests.Number, request.Written);
    }

    public void OnWindowOpened()
    {
        _awaitsWindow = false;
        Submit();
    }

    /// <summary>Handles the outcome of the request. It is repeated if it was skipped after a change of leader.</summary>
    public void OnApplied(AnswerCode code)
    {
        client.Frontend.Feed.CompleteVersion();
        client.Frontend.HistoryKeeper.ShareBudgets();
        ReleaseReserved();
        foreach (var follow in _submitted)
        {
            if (code == AnswerCode.Busy)
                _waiting.Enqueue(follow);
            else
                settled(follow);
        }
        _submitted.Clear();
        Submit();
    }

    public void ReleaseReserved()
    {
        client.Shares.Memory.WatchInterests -= _reserved;
        _reserved = 0;
    }

    private void Take(RowFollow follow)
    {
        if (follow.IsRemoved || !ShouldRequest(follow))
        {
            settled(follow);
            return;
        }
        _submitted.Add(follow);
        if (follow.History.HasInterest)
            return;
        _reserved++;
        client.Shares.Memory.WatchInterests++;
    }
}

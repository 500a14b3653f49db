using System.Collections.Concurrent;
using Quorate.Client;

namespace Quorate.Testing;

/// <summary>The state that the clients of one run share. Thread-safe.</summary>
internal sealed class FaultRun
{
    private const QuorateFaults Errors =
        QuorateFaults.UnknownApplied | QuorateFaults.UnknownNotApplied | QuorateFaults.LostLock | QuorateFaults.RepeatedDelivery;

    private static readonly TimeSpan s_maxOvertaking = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<ClientGrants> _clients = [];
    private readonly TestMembers _members;

    /// <summary>Completes when the latest former holder continues.</summary>
    private volatile Task _overtaking = Task.CompletedTask;

    public FaultRun(TestMembers members, FaultSchedule schedule)
    {
        _members = members;
        Schedule = schedule;
        Gaps = new WatchGaps(Activity);
        Callbacks = new LostCallbacks(schedule, Activity);
    }

    public FaultSchedule Schedule { get; }

    public TestActivity Activity { get; } = new();

    public WatchGaps Gaps { get; }

    public LostCallbacks Callbacks { get; }

    /// <summary>Determines whether an exception is how an application passes a fault on to its caller.</summary>
    public static bool IsReportedFault(Exception? failure) =>
        failure switch
        {
            QuorateOutcomeUnknownException or QuorateUnavailableException or QuorateLostException or OperationCanceledException => true,
            HttpRequestException { StatusCode: >= System.Net.HttpStatusCode.InternalServerError } => true,
            _ => failure is not null && IsReportedFault(failure.InnerException),
        };

    public CallInterceptor CreateInterceptor(bool hasFaults)
    {
        var grants = new ClientGrants(_members.Clock);
        if (hasFaults)
            _clients.Enqueue(grants);
        return new FaultInjector(this, grants, hasFaults);
    }

    /// <summary>Selects the fault of a call. An error can fail the work item of any client, because a worker may call another service.</summary>
    public QuorateFaults Visit(string operation, string name, QuorateFaults possible)
    {
        var fault = Schedule.Visit(operation, name, possible);
        if ((fault & Errors) != 0)
            foreach (var client in _clients)
                client.SkipRetryDelays();
        return fault;
    }

    public void ChangeLeader(PartitionClient partition)
    {
        if (!_members.ChangeLeader(Math.Max(0, partition.Destination.Number)))
            Schedule.Withdraw(QuorateFaults.LeaderChange);
    }

    /// <summary>Expires the sessions of clients, and completes when their successors have worked.</summary>
    public async Task OvertakeAsync(params ClientGrants[] holders)
    {
        GrantWaiter[] lost = [.. holders.SelectMany(static holder => holder.Held)];
        var continued = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _overtaking = continued.Task;
        Array.ForEach(holders, static holder => holder.HoldBackRegistrations());
        await Activity.PauseForAsync(() => Task.WhenAll(holders.Select(static holder => holder.ExpireAsync()))).ConfigureAwait(false);
        await Activity.WaitWhileAsync(() => lost.Any(grant => IsKeyMoving(grant, holders))).ConfigureAwait(false);
        await Activity.WaitUntilQuietAsync(() => _clients.Any(client => lost.Any(client.Succeeds))).ConfigureAwait(false);
        Array.ForEach(holders, static holder => holder.RestoreRegistrations());
        continued.SetResult();
    }

    /// <summary>Fails an attempt. Instead of its retry delay, the item waits until the workers have done what else they can.</summary>
    public async Task RetryLaterAsync(ItemWaiter waiter, IAsyncDisposable item)
    {
        _members.Clock.SkipRetryDelay(waiter.Client.Serving.Core.SessionId, waiter.Token);
        await Activity.WaitUntilQuietAsync(static () => true).ConfigureAwait(false);
        await item.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Completes when the other callers have done what they can, including a former holder that is still paused.</summary>
    public async Task PauseAsync()
    {
        await _overtaking.WaitAsync(s_maxOvertaking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Activity.WaitUntilQuietAsync().ConfigureAwait(false);
    }

    /// <summary>Visits a step outside Quorate. Its client is unknown, so a loss affects every holder.</summary>
    public Task VisitAsync(string name)
    {
        Activity.OnProgress();
        var fault = Visit("fault_point", name, _clients.Aggregate(QuorateFaults.Pause, static (all, c) => all | c.Losses));
        return fault switch
        {
            QuorateFaults.None => Task.CompletedTask,
            QuorateFaults.Pause => PauseAsync(),
            _ => OvertakeAsync([.. _clients.Where(c => c.Losses.HasFlag(fault))]),
        };
    }

    /// <summary>Determines whether another instance has yet to start a lost key. The planner may first wait silently.</summary>
    private bool IsKeyMoving(GrantWaiter lost, ClientGrants[] holders) =>
        FaultInjector.IsOfAssignment(lost.NameText)
        && _clients.Except(holders).Any(client => client.HasInstanceOf(FaultInjector.AssignmentOf(lost.NameText)))
        && !_clients.Any(client => client.Holds(lost));
}

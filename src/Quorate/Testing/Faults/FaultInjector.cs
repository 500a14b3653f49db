using System.Collections.Concurrent;
using Quorate.Client;
using Quorate.Client.Assignments;
using Quorate.Client.StateMachines;
using Quorate.Wire;
using static Quorate.QuorateFaults;

namespace Quorate.Testing;

/// <summary>
/// Injects the faults of a run into the calls of one client (testing.md §3). A fault before a call blocks the caller's thread, as a real
/// pause does, so the caller's later calls cannot overtake that one.
/// </summary>
/// <param name="hasFaults">Whether the client's own calls are affected. The watches of other clients can miss its writes anyway.</param>
internal sealed class FaultInjector(FaultRun run, ClientGrants grants, bool hasFaults) : CallInterceptor
{
    private const string Reason = "RunWithFaultsAsync has injected this fault";
    private const QuorateFaults Unknown = UnknownApplied | UnknownNotApplied;

    /// <summary>The assignments of which a callback has started on this client.</summary>
    private readonly ConcurrentDictionary<string, bool> _assignments = [];

    public static bool IsOfAssignment(string name) => name.Contains(AssignmentStore.Suffix, StringComparison.Ordinal);

    public static string AssignmentOf(string name) => name.Split(AssignmentStore.Suffix)[0];

    public override ValueTask<bool> SendAsync(InterceptedCall call, CancellationToken cancellationToken)
    {
        if (IsUpkeep(call) || IsPolling(call))
            return call.SendAsync(cancellationToken);
        var partition = call.Rows.Client.ClientOf(call.Call.KeySlot);
        grants.Use(partition);
        var views = call.Call.Parts is { Count: > 0 } parts ? parts : [call.Rows];
        var follows = call.IsRead ? [] : run.Gaps.Find(views);
        var possible = (hasFaults ? PossibleAt(call) : None) | (follows.Length > 0 ? WatchGap : None);
        var fault = IsInternal(call) ? None : run.Visit(call.Rows.OperationName(call.Verb), views[0].Name, possible);
        switch (fault)
        {
            case UnknownApplied or UnknownNotApplied:
                return LoseAnswerAsync(call, isApplied: fault == UnknownApplied, cancellationToken);
            case RepeatedDelivery when IsCompletion(call):
                grants.ExpireAsync().Wait(CancellationToken.None);
                return new(false); // as if another worker had taken the item meanwhile
            case LostLock or RepeatedDelivery:
                run.OvertakeAsync(grants).Wait(CancellationToken.None);
                return TrackAsync(call, CancellationToken.None); // the call had checked its token before the pause
            case Pause:
                run.PauseAsync().Wait(CancellationToken.None);
                break;
            case WatchGap:
                Array.ForEach(follows, run.Gaps.Open);
                break;
            case LeaderChange:
                run.ChangeLeader(partition);
                break;
        }
        return TrackAsync(call, cancellationToken);
    }

    public override async Task<Grant?> WaitAsync(GrantWaiter waiter, string operation, CancellationToken cancellationToken)
    {
        if (IsOfLibrary(waiter.NameText))
            return await waiter.WaitAsync(operation, cancellationToken).ConfigureAwait(false);
        NoteCaller();
        grants.Use(waiter.Client);
        var fault = waiter is EnqueueWaiter ? Visit(operation, waiter.NameText, Unknown) : None;
        var grant = fault == UnknownNotApplied ? null : await TrackAsync(waiter, operation, cancellationToken).ConfigureAwait(false);
        if (fault != None)
        {
            grants.ExpireAsync().Wait(CancellationToken.None);
            throw new QuorateOutcomeUnknownException(
                $"The item was added to the queue \"{waiter.NameText}\" once or not at all: {Reason}."
            );
        }
        if (grant is not null)
            VisitHolder(waiter, operation, LeaderChange);
        return grant;
    }

    public override void OnStarting(GrantWaiter waiter, Task<Task> ended, CancellationToken stopping)
    {
        if (hasFaults && !IsOfAssignment(waiter.NameText))
            run.Callbacks.Watch(waiter, ended, stopping);
    }

    public override void OnWorking(GrantWaiter waiter)
    {
        if (!IsOfAssignment(waiter.NameText))
            VisitHolder(waiter, "callback", None);
    }

    /// <summary>A loss takes all keys of a client. Only its first callback is therefore a fault point, however many keys there are.</summary>
    public override async Task RunKeyAsync(GrantWaiter waiter, Func<Task> callback, CancellationToken stopping)
    {
        grants.Set(waiter, isWaiting: false);
        run.Activity.OnProgress();
        var ended = new TaskCompletionSource<Task>();
        if (hasFaults)
            run.Callbacks.Watch(waiter, ended.Task, stopping);
        var running = CallAsync();
        running.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => ended.SetResult(running));
        if (_assignments.TryAdd(AssignmentOf(waiter.NameText), true))
            VisitHolder(waiter, "callback", None);
        await running.ConfigureAwait(false);

        async Task CallAsync() => await callback().ConfigureAwait(false);
    }

    public override bool FailsAttempt(ItemWaiter waiter, IAsyncDisposable item)
    {
        if (Visit(FaultPoint.Attempt, waiter.NameText, RepeatedDelivery) == None)
            return false;
        grants.Forget(waiter);
        _ = run.RetryLaterAsync(waiter, item);
        return true;
    }

    public override void OnRegistered(RegisteredRow row, DataRows rows)
    {
        if (IsOfAssignment(rows.Name))
            grants.AddInstance(AssignmentOf(rows.Name), row);
        if (IsOfLibrary(rows.Name))
            return;
        grants.Add(row);
        run.Activity.OnProgress();
        if (Visit(FaultPoint.Registration, rows.Name, LostLock) != None)
            _ = run.OvertakeAsync(grants); // the caller continues, and does not know that its entry is gone
    }

    public override bool Conflicts(string operation, string name) => Visit(operation, name, RepeatedCallback) != None;

    public override void OnFollowing(FollowedRows follow, DataRows rows)
    {
        if (hasFaults)
            run.Gaps.Add(follow, rows);
    }

    public override bool HasLostHistory(DataRows rows) => Visit(rows.OperationName("watch"), rows.Name, WatchGap) != None;

    public override void NoteCaller() => CallSite.Note();

    /// <summary>Determines whether the client makes a call for its own purposes, and hides its outcome from the application.</summary>
    private static bool IsInternal(InterceptedCall call) =>
        call.Rows.Kind == PrimitiveKind.Transaction
            ? (TransactionOperation)call.Operation
                is not (TransactionOperation.Run or TransactionOperation.Prepare or TransactionOperation.Decide)
            : call.Rows.Kind == PrimitiveKind.Groups || call.Verb is "fence" or "extend" or "report_error";

    /// <summary>Determines whether a call is part of the background work of a library, which repeats its calls itself.</summary>
    private static bool IsUpkeep(InterceptedCall call) =>
        IsOfLibrary(call.Rows.Name) && (call.Rows is not { Kind: PrimitiveKind.Log, IsFenced: false } || call.IsRead);

    private static bool IsOfLibrary(string name) => name.Contains(MachineStore.Suffix, StringComparison.Ordinal) || IsOfAssignment(name);

    private static bool IsCompletion(InterceptedCall call) =>
        call.Rows.Kind == PrimitiveKind.WorkQueue && (QueueOperation)call.Operation == QueueOperation.Complete;

    private bool IsPolling(InterceptedCall call) =>
        call.IsRead && run.Activity.IsPolling(this, $"{call.Rows} {call.Operation} {Convert.ToHexString(call.Call.Arguments.Written)}");

    private QuorateFaults PossibleAt(InterceptedCall call) => grants.Losses | LeaderChange | Pause | (call.IsRead ? None : Unknown);

    private QuorateFaults Visit(string operation, string name, QuorateFaults possible) =>
        hasFaults ? run.Visit(operation, name, possible) : None;

    /// <summary>Visits a point after which the holder works. It does not pause, so that it works at the same time as its successor.</summary>
    private void VisitHolder(GrantWaiter waiter, string operation, QuorateFaults others)
    {
        var fault = Visit(operation, waiter.NameText, ClientGrants.LossOf(waiter) | others);
        if (fault == LeaderChange)
            run.ChangeLeader(waiter.Client);
        else if (fault != None)
            grants.ExpireAsync().Wait();
    }

    /// <summary>A call without a timeout waits for its answer for as long as the session lasts, so the session must end too.</summary>
    private async ValueTask<bool> LoseAnswerAsync(InterceptedCall call, bool isApplied, CancellationToken cancellationToken)
    {
        if (isApplied)
            await TrackAsync(call, cancellationToken).ConfigureAwait(false);
        if (call.Call.Timeout is null)
            grants.ExpireAsync().Wait(CancellationToken.None);
        throw call.Call.OutcomeUnknown($"{Reason}");
    }

    private async ValueTask<bool> TrackAsync(InterceptedCall call, CancellationToken cancellationToken)
    {
        run.Activity.OnStarted();
        try
        {
            return await call.SendAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            run.Activity.OnEnded(call.IsRead);
        }
    }

    private async Task<Grant?> TrackAsync(GrantWaiter waiter, string operation, CancellationToken cancellationToken)
    {
        grants.Set(waiter, isWaiting: true);
        try
        {
            return await waiter.WaitAsync(operation, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            run.Activity.OnProgress();
            grants.Set(waiter, isWaiting: false);
        }
    }
}

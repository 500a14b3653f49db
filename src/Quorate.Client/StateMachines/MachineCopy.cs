using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Quorate.Client.StateMachines;

/// <summary>Holds the state that callers see, and lets them wait for it. <see cref="LogFollower"/> advances and replaces that state.</summary>
/// <param name="hostStarted">The token that a host cancels when it has started, or null outside a host.</param>
internal sealed class MachineCopy(MachineStore store, MachineClass type, CancellationToken? hostStarted)
{
    private volatile MachineState? _state;
    private volatile Func<Exception>? _failure;
    private volatile bool _isClosed;

    public MachineStore Store => store;

    public MachineClass Class => type;

    public string Name { get; } = $"{store.Client.ClientName}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";

    public MachineProblems Problems { get; } = new(store);

    public Signal Changed { get; } = new();

    public ReadPacer Pacer { get; } = new();

    /// <summary>Gets the signal that a checkpoint is due or was passed, or that the state was replaced.</summary>
    public Signal UpkeepDue { get; } = new();

    /// <summary>Gets the calls that wait for results, by the id of their record.</summary>
    public ConcurrentDictionary<Guid, List<PendingCommand>> Sent { get; } = new();

    /// <summary>Gets the state, or null if there is no usable one.</summary>
    public MachineState? State => _isClosed ? null : _state;

    /// <summary>Gets or sets the state that receives the records. It becomes <see cref="State"/> once it has caught up.</summary>
    public MachineState? Applying { get; set; }

    /// <summary>Gets or sets whether a full cluster has refused a command since this copy last tried to free memory.</summary>
    public bool NeedsSpace { get; set; }

    /// <summary>Gets whether the application has started, so that a failed start can no longer cause a rollback.</summary>
    public bool HasStarted => hostStarted?.IsCancellationRequested ?? true;

    /// <summary>Gets or sets whether an append has succeeded, which proves that the user may write.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Gets or sets whether any copy has appended a record since this one was loaded.</summary>
    public bool IsInUse { get; set; }

    /// <summary>Gets or sets the command at which loading has repeatedly failed.</summary>
    public CommandId? StoppedAt { get; set; }

    public CopyProgress Progress =>
        Applying is { IsStalled: true } stalled ? new(Serves: false, stalled.Unfinished) : new(State is not null, StoppedAt);

    /// <summary>Describes the record that does not finish, or returns null if there is none.</summary>
    public string? DescribeStall() =>
        Applying is not { IsStalled: true } stalled ? null
        : stalled.Unfinished is not { } command ? "has been applying one record for more than 30 s. Look for a query that does not return."
        : $"has been applying command {command} for more than 30 s. Look for a command or query that does not return. {AdviceFor(command)}";

    public string AdviceFor(CommandId command) => $"If no copy can apply that command, run {Problems.RepairWith($"--fail {command}")}.";

    /// <summary>Replaces the state. Without one, calls throw the failure, or wait if there is none.</summary>
    public void Publish(MachineState? state, Func<Exception>? failure = null)
    {
        (_failure, _state) = (failure, state);
        Changed.Raise();
        UpkeepDue.Raise();
    }

    public void Close()
    {
        _isClosed = true;
        Problems.Dispose();
        Publish(null);
    }

    public void ThrowIfStopped()
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(QuorateStateMachine<>));
        if (_failure is { } create)
            throw create();
        if (DescribeStall() is { } stall)
            throw new QuorateUnavailableException($"The {store} {stall}");
    }

    /// <summary>Returns a state with every record that was appended before this call.</summary>
    /// <remarks>The read is repeated while nothing arrives, so that the call fails or waits in an outage as any other call does.</remarks>
    public async Task<MachineState> CatchUpAsync(CancellationToken token)
    {
        while (true)
        {
            var changed = Changed.Next;
            var state = State;
            ThrowIfStopped();
            if (await ReadLastAsync(state, token).ConfigureAwait(false) is not { } last || state is null)
                await Signal.WaitBrieflyAsync(changed, token).ConfigureAwait(false);
            else if (await ReachesAsync(state, last, token).ConfigureAwait(false))
                return state;
        }
    }

    /// <summary>Waits until a state has applied a position. Returns false if it was replaced, or has stopped making progress.</summary>
    public async ValueTask<bool> ReachesAsync(MachineState state, long position, CancellationToken token)
    {
        for (var changed = Changed.Next; State == state; changed = Changed.Next)
        {
            if (state.Position >= position)
                return true;
            Pacer.Demand();
            if (!await Signal.WaitBrieflyAsync(changed, token).ConfigureAwait(false))
                break;
        }
        return false;
    }

    private async Task<long?> ReadLastAsync(MachineState? state, CancellationToken token)
    {
        try
        {
            return await (
                state?.Cursor is { } cursor ? store.Log.GetLastPositionAsync(cursor, token) : store.Log.GetLastPositionAsync(token)
            ).ConfigureAwait(false);
        }
        catch (QuorateClusterReplacedException)
        {
            return null; // the follower receives a gap, and loads the state again
        }
    }
}

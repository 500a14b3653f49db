namespace Quorate;

/// <summary>
/// Represents this process's copy of a replicated object. All copies apply the same commands in the same order. Keep it open until the
/// application stops. It is thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// All fields of the class are its state, including private ones. A method whose first parameter is an <see cref="IStateMachineCommand"/>
/// applies that command. It runs in every copy, and again when a copy is rebuilt, so it must depend only on the state, the command and the
/// <see cref="StateMachineContext"/>, and change nothing but the state.
/// </para>
/// <para>
/// Results that could change later are copied. Calls throw the exceptions of <see cref="QuorateClient"/>, and a
/// <see cref="QuorateException"/> while this copy cannot continue, for example at a command of a newer release.
/// </para>
/// </remarks>
/// <typeparam name="TState">The replicated class.</typeparam>
public abstract class QuorateStateMachine<TState> : IAsyncDisposable
    where TState : class
{
    /// <summary>Gets the name of this copy in <see cref="StateMachineInfo.Copies"/>.</summary>
    public abstract string CopyName { get; }

    /// <summary>Applies a command once to all copies, and returns its result.</summary>
    /// <remarks>
    /// If the command throws, its changes are undone, and this call throws the same exception. Undoing rebuilds the whole state in every
    /// copy, so report expected refusals as results, or with <see cref="StateMachineRefusalException"/>.
    /// </remarks>
    /// <param name="command">The command, of at most 1 MiB as JSON.</param>
    /// <param name="cancellationToken">A token that cancels the call. The command may still be applied.</param>
    /// <exception cref="QuorateOutcomeUnknownException">The command takes effect once or not at all. Check before you retry it.</exception>
    /// <exception cref="QuorateUnavailableException">
    /// The command had no effect: the cluster is unavailable or full, or an open copy of an older release could not read it.
    /// </exception>
    public abstract Task<TResult> ExecuteAsync<TResult>(
        IStateMachineCommand<TResult> command,
        CancellationToken cancellationToken = default
    );

    /// <summary>Applies a command that has no result once to all copies.</summary>
    /// <inheritdoc cref="ExecuteAsync{TResult}"/>
    public abstract Task ExecuteAsync(IStateMachineCommand command, CancellationToken cancellationToken = default);

    /// <summary>Reads the state, including every command that was acknowledged to any caller before this call (linearizable).</summary>
    /// <param name="query">A short function that does not change the state. Commands and other queries of this copy wait for it.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public abstract Task<TResult> QueryAsync<TResult>(Func<TState, TResult> query, CancellationToken cancellationToken = default);

    /// <summary>Reads this copy without contacting the cluster. It includes this copy's own commands, but may lack those of others.</summary>
    /// <param name="query">A short function that does not change the state. Commands and other queries of this copy wait for it.</param>
    /// <exception cref="QuorateUnavailableException">The copy is being loaded.</exception>
    public abstract TResult QueryLocal<TResult>(Func<TState, TResult> query);

    /// <summary>Waits until a condition holds in this copy. It can miss a state that later commands have already changed.</summary>
    /// <param name="condition">A short function that does not change the state.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public abstract Task WaitUntilAsync(Func<TState, bool> condition, CancellationToken cancellationToken = default);

    /// <summary>Stores a snapshot now, with which the other copies then compare themselves. This also happens automatically.</summary>
    /// <remarks>It raises the version as a command does. While a copy of a lower version is open, that copy stores the snapshot.</remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateException">The copies differ, or the state cannot be stored.</exception>
    public abstract Task CheckpointAsync(CancellationToken cancellationToken = default);

    /// <summary>Closes this copy. The state stays in the cluster.</summary>
    /// <remarks>It first completes the pending commands and stores a snapshot, and waits up to five seconds for each step.</remarks>
    public abstract ValueTask DisposeAsync();
}

/// <summary>Describes a replicated state machine.</summary>
/// <param name="Name">The name.</param>
/// <param name="LastPosition">The position of the last record in its log. A record can hold several commands.</param>
/// <param name="Snapshots">The stored snapshots, oldest first.</param>
/// <param name="Copies">The open copies, except those whose user may only read.</param>
/// <param name="Mismatch">Which copies differ, or <see langword="null"/> if no difference was found.</param>
public sealed record StateMachineInfo(
    string Name,
    long LastPosition,
    IReadOnlyList<StateMachineSnapshot> Snapshots,
    IReadOnlyList<StateMachineCopy> Copies,
    string? Mismatch
)
{
    /// <summary>Gets which command has stopped the copies and what to do, or <see langword="null"/> if none is known.</summary>
    public string? Problem { get; init; }
}

/// <summary>Describes a stored snapshot of a state machine.</summary>
/// <param name="Position">The position of its checkpoint in the log.</param>
/// <param name="Id">The id of its checkpoint.</param>
/// <param name="Time">The time of its checkpoint.</param>
/// <param name="Version">The version whose rules apply from there on.</param>
/// <param name="Bytes">The size before compression.</param>
/// <param name="Hash">The SHA-256 hash of the state.</param>
/// <param name="Copy">The name of the copy that took it.</param>
public sealed record StateMachineSnapshot(long Position, Guid Id, DateTimeOffset Time, int Version, long Bytes, string Hash, string Copy);

/// <summary>Describes an open copy of a state machine.</summary>
/// <param name="Name">The name of its client, followed by a unique suffix.</param>
/// <param name="Version">The version that its class declares.</param>
/// <param name="ComparedPosition">The position of the last snapshot that it has loaded or compared itself with.</param>
/// <param name="Problem">What is wrong with it, or <see langword="null"/> if it is healthy.</param>
public sealed record StateMachineCopy(string Name, int Version, long ComparedPosition, string? Problem);

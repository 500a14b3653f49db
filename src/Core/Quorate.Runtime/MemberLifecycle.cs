using Quorate.Runtime.Joining;

namespace Quorate.Runtime;

/// <summary>How far the stop of a process has come (joining.md §6). The numbers are sent to other members.</summary>
internal enum StopStage : byte
{
    /// <summary>It is not stopping, or its release announces no stages.</summary>
    None = 0,

    /// <summary>Its application is stopping, and still needs the cluster, or its pod is asking Kubernetes whether it returns.</summary>
    Draining = 1,

    /// <summary>Its application has stopped, or it has none.</summary>
    Released = 2,

    /// <summary>It is one of the last members, and has disconnected its clients.</summary>
    Closed = 3,

    /// <summary>It only keeps the quorum for the final backups of the others.</summary>
    Finished = 4,
}

/// <summary>The inputs of a <see cref="MemberLifecycle"/>, other than the end of its member.</summary>
internal enum LifecycleInput : byte
{
    /// <summary>The stop began while an application is running, or in a pod of a StatefulSet.</summary>
    StopBegan,

    /// <summary>The application has stopped, or the stop began without one.</summary>
    ApplicationEnded,

    /// <summary>The member will not start again with its data directory, so its stop is a departure.</summary>
    DiskWillNotReturn,

    /// <summary>The recovery command needs the data directory (joining.md §8).</summary>
    Suspend,
    Resume,

    /// <summary>One of the last members has disconnected its clients.</summary>
    ClientsClosed,

    /// <summary>Its final backup has ended, or it writes none.</summary>
    BackupEnded,
}

/// <summary>What a host does with its member after a turn.</summary>
internal enum LifecycleStep : byte
{
    Continue,

    /// <summary>Call <see cref="Member.BeginClose"/>.</summary>
    Close,

    /// <summary>Dispose of the member, and call <see cref="MemberLifecycle.End"/>.</summary>
    End,
}

/// <summary>What a process does when its instance has ended: it starts a new one, fails, or otherwise exits.</summary>
internal readonly record struct LifecycleResult(bool StartsAgain, Exception? Failure);

/// <summary>
/// Decides when the member of a process stops, and what the process does afterward (joining.md §6). It outlasts the instances of its
/// process. The host and the simulator only pass on its inputs, and perform its results.
/// </summary>
internal sealed class MemberLifecycle
{
    /// <summary>How long a retiring member waits for another one to take over its leaderships.</summary>
    private const long RetireMicros = 2_000_000;

    /// <summary>How long it then waits for its last writes.</summary>
    private const long CloseMicros = 1_000_000;

    private Instance? _instance;
    private ForcedStop? _forcedStop;

    public StopStage Stage { get; private set; }

    /// <summary>Gets a value indicating whether the stop began with <see cref="StopStage.Draining"/>.</summary>
    public bool HasDrained { get; private set; }

    /// <summary>Gets a value indicating whether the member will not return with its disk.</summary>
    public bool IsForGood { get; private set; }

    /// <summary>Gets a value indicating whether the next instance must open suspended.</summary>
    public bool IsSuspended { get; private set; }

    /// <summary>Gets the time at which retiring or closing is cut short.</summary>
    public long Deadline { get; private set; } = Instant.Never;

    /// <summary>Gets a value indicating whether the present instance has to end. Without a member, it ends at once.</summary>
    public bool MustEnd =>
        Stage >= StopStage.Released
        || (_instance is { } instance && (instance.IsSuspended != IsSuspended || instance.Managed is { Stop.HasDeparted: true }));

    /// <summary>Lists the legal transitions. Any other input leaves the stage unchanged.</summary>
    public static StopStage Next(StopStage stage, LifecycleInput input) =>
        (stage, input) switch
        {
            (StopStage.None, LifecycleInput.StopBegan) => StopStage.Draining,
            (StopStage.None or StopStage.Draining, LifecycleInput.ApplicationEnded) => StopStage.Released,
            (StopStage.Released, LifecycleInput.ClientsClosed) => StopStage.Closed,
            (StopStage.Released or StopStage.Closed, LifecycleInput.BackupEnded) => StopStage.Finished,
            _ => stage,
        };

    public void Accept(LifecycleInput input)
    {
        Stage = Next(Stage, input);
        HasDrained |= Stage == StopStage.Draining;
        IsForGood |= input == LifecycleInput.DiskWillNotReturn;
        if (input is LifecycleInput.Suspend or LifecycleInput.Resume)
            IsSuspended = input == LifecycleInput.Suspend;
    }

    /// <summary>Takes over a new instance. A member with a fixed list has none.</summary>
    public void Begin(Instance instance) => (_instance, _forcedStop, Deadline) = (instance, null, Instant.Never);

    /// <summary>Passes new inputs on to a member. If it returns true, which it does once, call <see cref="Member.Retire"/>.</summary>
    public bool TryRetire(Member member, long now)
    {
        var stop = member.Managed?.Stop;
        stop?.Follow();
        if (Deadline != Instant.Never || !MustEnd || stop?.MayRetire() == false)
            return false;
        Deadline = now + RetireMicros;
        return true;
    }

    /// <summary>Returns the next step after a turn of the member.</summary>
    public LifecycleStep AfterTurn(Member member, long now)
    {
        _forcedStop = member.ForcedStop;
        if (_forcedStop is not null)
            return LifecycleStep.End;
        bool hasEndedStep = now >= Deadline || (Deadline != Instant.Never && (member.IsClosing ? member.Closed : member.Retired));
        if (!hasEndedStep)
            return LifecycleStep.Continue;
        if (member.IsClosing)
            return LifecycleStep.End;
        Deadline = now + CloseMicros;
        return LifecycleStep.Close;
    }

    /// <summary>Returns what the process does now that its instance or its member has ended.</summary>
    /// <param name="thrown">The exception that has ended it, if any.</param>
    public LifecycleResult End(Exception? thrown) =>
        thrown is not null ? new(false, thrown) : Decide(Stage, _instance is not null, _forcedStop, Unfinished);

    private string? Unfinished =>
        IsForGood && _instance is { IsSuspended: true, Id.IsNone: false }
            ? "this member stops during a recovery, so it cannot hand over its data, which may be the last copy. Keep its data directory"
            : _instance?.Managed?.Stop.Failure;

    /// <param name="joins">Whether the process finds its cluster by itself, and can therefore join it again.</param>
    /// <param name="unfinished">The reason for which a departure may have lost data.</param>
    public static LifecycleResult Decide(StopStage stage, bool joins, ForcedStop? forced, string? unfinished)
    {
        if (forced is not null && !(joins && forced.StartsEmpty))
            return new(false, forced.ToException());
        if (joins && stage < StopStage.Released)
            return new(true, null);
        return new(false, unfinished is null ? null : new TimeoutException(unfinished));
    }
}

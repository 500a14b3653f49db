using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Runtime.Joining;
using Quorate.Transport.Sockets;
using Quorate.Wire.Platform;

namespace Quorate.Recovery;

/// <summary>
/// Keeps an instance's member stopped for one run of the recovery command, which alone may then use the data directory (joining.md §8).
/// It outlasts the instances of its runner. Thread-safe.
/// </summary>
internal sealed class Suspension(MemberRunner runner)
{
    private const long TimeoutSeconds = 60;

    private readonly Lock _lock = new();
    private readonly Dictionary<RecoveryStep, Task<RecoveryReply>> _work = [];
    private long? _run;
    private long _expiresAt;
    private bool _isSuspended;

    public static RecoveryReply Busy { get; } =
        new(Error: $"another run of this command has suspended it. If that run was interrupted, wait {TimeoutSeconds} s");

    /// <summary>Takes over a new instance, before its member starts.</summary>
    public void Attach(Instance instance)
    {
        var backups = new BackupInspector(runner.Options);
        instance.AcceptCalls(Transport.FrameKind.Recovery, _ => new RecoveryCall(runner, instance, this, backups).Accept());
        lock (_lock)
            _isSuspended = instance.IsSuspended;
    }

    public RecoveryReply Begin(long run)
    {
        lock (_lock)
        {
            if (_run is null && !_isSuspended)
                Switch(run, "suspending this instance, because an operator runs `quorate recover`");
            return TryRenew(run) ? new(IsPending: !_isSuspended) : Busy;
        }
    }

    /// <summary>Resumes the instance, but not before its member has stopped and all work in its directory is complete.</summary>
    public RecoveryReply End(long run)
    {
        lock (_lock)
        {
            if (_run == run && _isSuspended && _work.Values.All(static work => work.IsCompleted))
                Switch(null, "resuming this instance after `quorate recover`");
            return new(IsPending: _run == run || (_run is null && _isSuspended));
        }
    }

    /// <summary>Ends a suspension whose command has been interrupted.</summary>
    public void Tick(long now)
    {
        lock (_lock)
            if (_run is { } run && now >= _expiresAt)
                End(run);
    }

    /// <summary>Runs a step that uses the data directory. Its exceptions describe the failure for the operator.</summary>
    public RecoveryReply Execute(RecoveryRequest request)
    {
        lock (_lock)
        {
            if (!TryRenew(request.Run) || !_isSuspended)
                return new(Error: "it is no longer suspended, because it has restarted or the command was too slow");
            var directory = new RecoveryDirectory(runner.Options.Data, runner.EventLog);
            switch (request)
            {
                case { Step: RecoveryStep.Renew }:
                    return new();
                case { Step: RecoveryStep.ListFiles }:
                    return new(Files: directory.ListStore());
                case { Step: RecoveryStep.ReadFile, File: { } file }:
                    return new(Files: [directory.Read(file)]);
                case { Step: RecoveryStep.WriteFile, File: { } file }:
                    directory.Receive(file);
                    return new();
                case { Step: RecoveryStep.Create, Order: { } order }:
                    return RunOnce(request.Step, new ClusterCreation(runner, directory, order).Run);
                case { Step: RecoveryStep.InspectCopy }:
                    return RunOnce(request.Step, new SuspendedCopy(runner).FindLongestLease);
                case { Step: RecoveryStep.RecoverPartitions, Order: { Partitions: not null } order }:
                    return RunOnce(request.Step, () => new SuspendedCopy(runner).RecoverPartitions(order));
                case { Step: RecoveryStep.Retire } when ClusterSighting.Decode(request.Kept) is { } kept:
                    directory.Adopt(kept);
                    return new();
                default:
                    return new(Error: $"release {QuorateVersion.Text} does not support this request");
            }
        }
    }

    /// <summary>Starts a long step on a worker thread, or returns its result.</summary>
    private RecoveryReply RunOnce(RecoveryStep step, Func<RecoveryReply> run)
    {
        if (!_work.TryGetValue(step, out var work) && (work = WorkerThreads.Shared.TryRun(run)) is not null)
            _work.Add(step, work);
        return work is { IsCompleted: true } ? work.GetAwaiter().GetResult() : new(IsPending: true);
    }

    private bool TryRenew(long run)
    {
        if (_run == run)
            _expiresAt = BootClock.Micros() + TimeoutSeconds * 1_000_000;
        return _run == run;
    }

    private void Switch(long? run, string message)
    {
        _run = run;
        _work.Clear();
        runner.EventLog.Log(LogEvent.Configuration, Severity.Warning, message);
        runner.Stop.Send(run is null ? LifecycleInput.Resume : LifecycleInput.Suspend);
    }
}

using System.Diagnostics;
using Quorate.Simulation;
using Quorate.Simulation.Faults;

namespace Quorate.Lab.Sim;

/// <summary>
/// Runs a range of seeds in parallel and aggregates the results. A worker shrinks its own failure while the others continue.
/// </summary>
internal sealed class SimBatch(
    ulong from,
    ulong to,
    SimWorlds worlds,
    SimOptions options,
    SimFailures failures,
    CancellationToken cancelled
)
{
    private readonly Lock _lock = new();
    private readonly Queue<string> _lines = [];
    private readonly FaultTally _faultsByKind = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly ulong _to = to;
    private readonly ulong _wanted = to - from;
    private ulong _next = from;
    private ulong _worlds;
    private ulong _broken;
    private ulong _hash;
    private long _operations;
    private long _faults;
    private long _undecided;
    private long _micros;
    private string _doing = "";

    /// <summary>Gets the function that runs one world. Tests replace it.</summary>
    internal Func<ulong, SimOptions, SimOutcome> RunOne { get; init; } = SimRun.Run;

    public readonly record struct Metrics(
        ulong Worlds,
        ulong Wanted,
        ulong Broken,
        long Operations,
        long Faults,
        long Undecided,
        long Micros,
        ulong Hash,
        double Seconds,
        string Doing,
        IReadOnlyList<(string Kind, long Count)> FaultsByKind
    );

    public bool Cancelled => cancelled.IsCancellationRequested;

    public Metrics Now
    {
        get
        {
            lock (_lock)
                return new Metrics(
                    _worlds,
                    _wanted,
                    _broken,
                    _operations,
                    _faults,
                    _undecided,
                    _micros,
                    _hash,
                    Stopwatch.GetElapsedTime(_start).TotalSeconds,
                    _doing,
                    [
                        .. FaultTally
                            .Kinds.Where(k => _faultsByKind[k] > 0)
                            .OrderByDescending(k => _faultsByKind[k])
                            .ThenBy(k => k)
                            .Select(k => (FaultTally.NameOf(k), _faultsByKind[k])),
                    ]
                );
        }
    }

    /// <summary>Removes and returns the pending output lines.</summary>
    public List<string> TakeLines()
    {
        lock (_lock)
        {
            var taken = _lines.ToList();
            _lines.Clear();
            return taken;
        }
    }

    /// <summary>Runs all seeds. <paramref name="watch"/> runs on this thread, and receives a function that reports completion.</summary>
    public void Run(int workers, Action<Func<bool>> watch)
    {
        var threads = SimThreads.Start(workers, Work);
        watch(() => threads.TrueForAll(t => !t.IsAlive));
        foreach (var thread in threads)
            thread.Join();
    }

    private void Work()
    {
        ulong seed;
        while (!cancelled.IsCancellationRequested && (seed = Interlocked.Increment(ref _next) - 1) < _to)
        {
            var mine = worlds.Of(seed, options);
            var outcome = RunOne(seed, mine);
            Add(outcome);
            if (outcome.Broken is not null)
                failures.Report(outcome, mine, AddLine, doing =>
                {
                    lock (_lock)
                        _doing = doing;
                });
        }
    }

    private void AddLine(string line)
    {
        lock (_lock)
            _lines.Enqueue(line);
    }

    private void Add(SimOutcome outcome)
    {
        lock (_lock)
        {
            _worlds++;
            if (outcome.Broken is not null)
                _broken++;
            _operations += outcome.Operations;
            _faults += outcome.Faults;
            _undecided += outcome.Undecided;
            _micros += outcome.SimulatedMicros;
            _hash = unchecked(_hash + outcome.Hash);
            _faultsByKind.Add(outcome.FaultsByKind);
        }
    }
}

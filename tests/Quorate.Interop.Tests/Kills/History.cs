using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Interop.Tests.Kills;

/// <summary>The results that clients have received while faults were injected. Times are seconds of a monotonic clock.</summary>
internal sealed class History
{
    /// <summary>An acknowledged conditional write, with its version, zxid and value.</summary>
    public sealed record Written(string Path, int Version, long Zxid, string Value, double At);

    /// <summary>
    /// The interval from the acknowledgement of a lock node until its release, or until the last confirmation that it existed.
    /// </summary>
    public sealed record Held(int Client, long Czxid, double From, double To);

    public sealed record Fault(string What, double At, double RecoverySeconds);

    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public ConcurrentQueue<Written> Registers { get; } = new();
    public ConcurrentQueue<Written> Counter { get; } = new();
    public ConcurrentQueue<string> Log { get; } = new();
    public ConcurrentQueue<Held> Lock { get; } = new();
    public ConcurrentQueue<Fault> Faults { get; } = new();

    /// <summary>
    /// Gets the violations that clients have observed, such as a decreasing version or a resumed session without its ephemeral node.
    /// </summary>
    public ConcurrentQueue<string> Violations { get; } = new();
    private readonly Lock _marked = new();
    private double _mark = double.PositiveInfinity,
        _first = double.PositiveInfinity;
    private int _unknown,
        _resumed,
        _lost;

    /// <summary>
    /// Gets or sets a value that indicates whether the clients slow down. A test sets it while it waits, and clears it before each fault,
    /// so that the fault hits requests in flight.
    /// </summary>
    public bool IsThrottled { get; set; }

    public double Now => _clock.Elapsed.TotalSeconds;
    public int Unknown => _unknown;
    public int Resumed => _resumed;
    public int Lost => _lost;

    /// <summary>Waits up to 30 s for the next acknowledgement, and returns the seconds until it arrived.</summary>
    public double WaitForAcknowledgement(Ensemble ensemble)
    {
        double start = Now;

        // Replies that were already in flight arrive within 5 ms, and do not count.
        lock (_marked)
            (_mark, _first) = (start + 0.005, double.PositiveInfinity);
        ensemble.WaitUntil(() => double.IsFinite(First), "a write is acknowledged", seconds: 30);
        return First - start;
    }

    public void Acknowledge()
    {
        var now = Now;
        lock (_marked)
            if (now > _mark && _first > now)
                _first = now;
    }

    /// <summary>Gets the time of the first acknowledgement after the mark, or infinity if there has been none.</summary>
    private double First
    {
        get
        {
            lock (_marked)
                return _first;
        }
    }

    /// <summary>Lists the acknowledged writes that the tree does not contain.</summary>
    public IEnumerable<string> LostIn(TreeSnapshot tree)
    {
        foreach (var register in Registers.GroupBy(w => w.Path))
        {
            var last = register.MaxBy(w => w.Version)!;
            var (version, data) = tree.Nodes[register.Key];
            if (version < last.Version || (version == last.Version && data != last.Value))
                yield return $"{register.Key}: acknowledged up to {last.Version} ({last.Value}), found {version} ({data})";
        }
        foreach (var name in Log)
            if (!tree.Log.Contains(name))
                yield return name;
    }

    public void CountUnknown() => Interlocked.Increment(ref _unknown);

    public void CountResumed() => Interlocked.Increment(ref _resumed);

    public void CountLost() => Interlocked.Increment(ref _lost);
}

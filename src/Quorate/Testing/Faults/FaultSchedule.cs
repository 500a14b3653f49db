using System.Numerics;

namespace Quorate.Testing;

/// <summary>A call of a run, and the fault that was injected at it, if any.</summary>
internal sealed record RecordedCall(string Operation, string Name)
{
    public FaultPoint? Injected { get; init; }

    public string? Site { get; init; }

    public override string ToString() => $"{Operation} \"{Name}\"";
}

/// <summary>Records the calls of one run, and selects those at which its plan has a fault. Thread-safe.</summary>
internal sealed class FaultSchedule(IReadOnlyList<FaultPoint> plan)
{
    private static readonly QuorateFaults[] s_faults = [.. Enum.GetValues<QuorateFaults>().Where(static f => BitOperations.IsPow2((int)f))];

    private readonly Lock _gate = new();
    private readonly Dictionary<(QuorateFaults, string), int> _counts = [];
    private readonly List<RecordedCall> _calls = [];
    private readonly List<FaultPoint> _further = [];
    private readonly Dictionary<FaultPoint, FaultPoint> _unnamed = [];
    private bool _hasEnded;

    public RecordedCall[] Calls
    {
        get
        {
            lock (_gate)
                return [.. _calls];
        }
    }

    public FaultPoint[] Injected => [.. Calls.Select(static call => call.Injected).OfType<FaultPoint>()];

    public QuorateFaults Faults => Injected.Aggregate(QuorateFaults.None, static (all, point) => all | point.Fault);

    public bool IsComplete => Injected.Length == plan.Count;

    /// <summary>Gets the faults that were possible after the last injected one. Read it after <see cref="End"/>.</summary>
    public IReadOnlyList<FaultPoint> Further => _further;

    /// <summary>Identifies a possible fault of this run by its operation alone, for a primitive whose name differs in each run.</summary>
    public FaultPoint WithoutName(FaultPoint point) => _unnamed[point];

    public bool HasCall(string call) => Calls.Any(made => FaultPoint.CallOf(made.Operation, made.Name) == call);

    /// <summary>Records a call, and returns the fault that the caller must inject, if any.</summary>
    public QuorateFaults Visit(string operation, string name, QuorateFaults possible)
    {
        string call = FaultPoint.CallOf(operation, name);
        lock (_gate)
        {
            if (_hasEnded)
                return QuorateFaults.None;
            FaultPoint[] points = [.. s_faults.Where(fault => possible.HasFlag(fault)).Select(fault => Next(fault, call))];
            foreach (var point in points)
                _unnamed[point] = Next(point.Fault, operation);
            var planned = points.Concat(points.Select(WithoutName)).FirstOrDefault(plan.Contains);
            if (planned == default)
            {
                _further.AddRange(points);
                _calls.Add(new(operation, name));
            }
            else
            {
                _further.Clear();
                _calls.Add(new(operation, name) { Injected = planned, Site = CallSite.Find() });
            }
            return planned.Fault;
        }
    }

    /// <summary>Records that the last fault of this kind could not be injected.</summary>
    public void Withdraw(QuorateFaults fault)
    {
        lock (_gate)
        {
            int index = _calls.FindLastIndex(call => call.Injected?.Fault == fault);
            _calls[index] = _calls[index] with { Injected = null };
        }
    }

    public void End()
    {
        lock (_gate)
            _hasEnded = true;
    }

    private FaultPoint Next(QuorateFaults fault, string call) =>
        new(fault, call, _counts[(fault, call)] = _counts.GetValueOrDefault((fault, call)) + 1);
}

using System.Diagnostics;

namespace Quorate.Lab.Bench;

/// <summary>Counts completed writes in steps of 100 ms from its creation, and keeps the longest latency.</summary>
internal sealed class WriteTimeline
{
    private const int StepsPerSecond = 10;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<int> _steps = [];
    private readonly Lock _gate = new();
    private TimeSpan _longest;

    public void Add(TimeSpan latency)
    {
        lock (_gate)
        {
            _steps[CurrentStep()]++;
            if (latency > _longest)
                _longest = latency;
        }
    }

    /// <summary>Returns the median writes per second, and those of the worst second. At least one second must have passed.</summary>
    public (double Median, double Worst, TimeSpan Longest) Summarize()
    {
        lock (_gate)
        {
            var complete = _steps[..CurrentStep()];
            int worst = Enumerable.Range(0, complete.Count - StepsPerSecond + 1).Min(first => complete.Slice(first, StepsPerSecond).Sum());
            return (complete.Order().ElementAt(complete.Count / 2) * StepsPerSecond, worst, _longest);
        }
    }

    private int CurrentStep()
    {
        int step = (int)(_clock.Elapsed.TotalSeconds * StepsPerSecond);
        while (_steps.Count <= step)
            _steps.Add(0);
        return step;
    }
}

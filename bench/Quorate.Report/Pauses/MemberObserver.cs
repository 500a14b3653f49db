using System.Diagnostics;

namespace Quorate.Report.Pauses;

/// <summary>What the members have reported about one event. The turn and the CPU time are the highest of any member.</summary>
internal sealed record MemberResult(BusiestTurn Turn, double LoopCpuMillis, long Elections);

/// <summary>Reads the metrics of some members before and after an event.</summary>
internal sealed class MemberObserver(Address[] members) : IDisposable
{
    /// <summary>
    /// A member publishes its metrics every 100 ms, and counts the window of its busiest turn from the arrival of the request. A quiet
    /// period on both sides of the event covers these delays.
    /// </summary>
    private static readonly TimeSpan s_margin = TimeSpan.FromMilliseconds(300);

    private readonly HttpClient _http = new();
    private MemberSample[] _before = [];
    private long _began;

    public async Task BeginAsync(CancellationToken cancelled)
    {
        await ReadAsync(Stopwatch.GetTimestamp(), cancelled); // the first request compiles code
        await Task.Delay(s_margin, cancelled);
        _before = await ReadAsync(Stopwatch.GetTimestamp(), cancelled);
        _began = Stopwatch.GetTimestamp();
        await Task.Delay(s_margin, cancelled);
    }

    public async Task<MemberResult> EndAsync(CancellationToken cancelled)
    {
        await Task.Delay(s_margin, cancelled);
        var after = await ReadWithinMarginAsync(cancelled);
        return new(
            after.Select(static member => member.Turn).MaxBy(static turn => turn.CpuMillis)!,
            after.Zip(_before, static (last, first) => last.LoopCpuMillis - first.LoopCpuMillis).Max(),
            after.Max(static member => member.Term) - _before.Max(static member => member.Term)
        );
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Repeats a slow request, because its window may have begun after the event did.</summary>
    private async Task<MemberSample[]> ReadWithinMarginAsync(CancellationToken cancelled)
    {
        for (int attempt = 0; attempt < 20; attempt++)
        {
            long sent = Stopwatch.GetTimestamp();
            var samples = await ReadAsync(_began, cancelled);
            if (Stopwatch.GetElapsedTime(sent) < s_margin)
                return samples;
        }
        throw new IOException($"the members did not return their metrics within {s_margin.TotalMilliseconds} ms");
    }

    private Task<MemberSample[]> ReadAsync(long since, CancellationToken cancelled) =>
        Task.WhenAll(members.Select(member => MemberSample.ReadAsync(_http, member, since, cancelled)));
}

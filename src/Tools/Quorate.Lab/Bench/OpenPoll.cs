using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Quorate.Lab.Bench;

/// <summary>
/// A poll of a simulated console. Its timer runs only during turns, so a poll whose interval exceeds a turn keeps its real frequency.
/// </summary>
/// <param name="phase">The part of its interval after which the poll first refreshes.</param>
internal sealed class OpenPoll(ConsolePoll poll, PollResult first, double phase)
{
    private PollResult _last = first;
    private TimeSpan _due = TimeSpan.FromSeconds(first.RefreshSeconds * phase);

    /// <summary>Sends the refreshes that are due within a turn, and waits for their responses.</summary>
    public async Task RunAsync(Func<string, Task<JsonNode>> get, TimeSpan turn, CancellationToken cancelled)
    {
        var clock = Stopwatch.StartNew();
        while (_due < turn)
        {
            if (_due - clock.Elapsed is { Ticks: > 0 } wait)
                await Task.Delay(wait, cancelled);
            _last = await poll.RefreshAsync(get, _last);
            _due = clock.Elapsed + TimeSpan.FromSeconds(_last.RefreshSeconds);
        }
    }

    /// <summary>Advances the timer by the time that the turn took for all polls.</summary>
    public void EndTurn(TimeSpan elapsed) => _due -= elapsed;
}

using System.CommandLine;
using System.Globalization;

namespace Quorate.Cli;

/// <summary>The option --timeout of a command that waits for the cluster. When the time is up, the command exits with code 1.</summary>
internal sealed class TimeoutOption
{
    /// <summary>About 46 days, which a timer can still represent.</summary>
    private const double MaxSeconds = 4_000_000;

    private readonly Option<double?> _seconds;

    public TimeoutOption(Command command, string description = "gives up after so long, with exit code 1; default: waits for ever")
    {
        _seconds = new Option<double?>("--timeout") { Description = description, HelpName = "SECONDS" };
        command.Options.Add(_seconds);
    }

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_seconds) is not null;

    /// <summary>Runs work that Ctrl-C or the timeout cancels.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="work">The work, which ends when its token is cancelled.</param>
    /// <param name="standing">Says how far the work is and what to do, for the message after a timeout.</param>
    public int Run(ParseResult parsed, Func<CancellationToken, Task<int>> work, Func<string> standing) => Interrupt.Run(async interrupted =>
    {
        double? seconds = parsed.GetValue(_seconds);
        if (seconds is not (null or (> 0 and <= MaxSeconds)))
            throw new CommandException("--timeout: must be a number of seconds above 0 and at most 4000000");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        if (seconds is { } limit) end.CancelAfter(TimeSpan.FromSeconds(limit));
        try
        {
            return await work(end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !interrupted.IsCancellationRequested)
        {
            throw new CommandException(string.Create(CultureInfo.InvariantCulture, $"timed out after {seconds} s: {standing()}"), 1);
        }
    });
}

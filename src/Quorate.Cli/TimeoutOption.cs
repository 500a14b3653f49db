using System.CommandLine;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Cli;

/// <summary>The option --timeout of a command that waits for the cluster. When the time is up, the command exits with code 1.</summary>
internal sealed class TimeoutOption
{
    /// <summary>About 46 days, which a timer can still represent.</summary>
    private const double MaxSeconds = 4_000_000;

    private readonly Option<double?> _seconds;

    /// <summary>Adds the option to a command, and with <paramref name="isRecursive"/> to its subcommands.</summary>
    public TimeoutOption(
        Command command,
        string description = "Time to wait for the cluster before exiting with 1; default: 10",
        bool isRecursive = false
    )
    {
        _seconds = new Option<double?>("--timeout")
        {
            Description = description,
            HelpName = "SECONDS",
            Recursive = isRecursive,
            CustomParser = Flag.ParseOptionalSeconds,
        };
        command.Options.Add(_seconds);
    }

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_seconds) is not null;

    /// <summary>Runs work that Ctrl-C or the timeout cancels.</summary>
    /// <param name="status">Describes the progress and what to do, for the message after a timeout.</param>
    public int Run(ParseResult parsed, Func<CancellationToken, Task<int>> work, Func<string> status) =>
        Interrupt.Run(interrupted => RunAsync(parsed, work, status, interrupted));

    /// <summary>
    /// Runs a few calls of the client. Without the option their token cannot be cancelled, so they fail when no member has answered for
    /// the session timeout. With it they wait through an outage until the time is up.
    /// </summary>
    public int RunCalls(ParseResult parsed, Func<CancellationToken, Task<int>> work, Func<string> status) =>
        RunAsync(parsed, work, status, CancellationToken.None).GetAwaiter().GetResult();

    private async Task<int> RunAsync(
        ParseResult parsed,
        Func<CancellationToken, Task<int>> work,
        Func<string> status,
        CancellationToken interrupted
    )
    {
        if (parsed.GetValue(_seconds) is not { } seconds)
            return await work(interrupted);
        if (seconds is not (> 0 and <= MaxSeconds))
            throw new CommandException("--timeout: must be a number of seconds above 0 and at most 4000000");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        end.CancelAfter(TimeSpan.FromSeconds(seconds));
        try
        {
            return await work(end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !interrupted.IsCancellationRequested)
        {
            throw new CommandException(string.Create(CultureInfo.InvariantCulture, $"timed out after {seconds} s: {status()}"), 1);
        }
    }
}

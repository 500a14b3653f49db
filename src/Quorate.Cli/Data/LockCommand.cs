using System.CommandLine;
using Quorate.Commands;

namespace Quorate.Cli.Data;

/// <summary>`quorate lock`: a command that runs in one place at a time.</summary>
internal static class LockCommand
{
    /// <summary>Codes that few commands have, since the command's own is passed on; those of env and timeout.</summary>
    public const int Lost = 123, Taken = 124, Failed = 125;

    private const double MostSeconds = 1e9;

    public static Command Make()
    {
        var name = new Argument<string>("NAME") { Description = "the lock" };
        var words = new Argument<string[]>("COMMAND")
        {
            Description = "what runs, with its arguments; -- stands before it", Arity = ArgumentArity.OneOrMore,
        };
        var wait = new Option<double?>("--wait", "--timeout")
        {
            Description = "gives up after so long; default: waits for ever", HelpName = "SECONDS",
            CustomParser = DurationOption.OptionalSeconds,
        };
        var command = new Command("lock",
            "Runs a command while it holds a lock, and ends with the command's exit code. The command finds its fencing token in "
                + $"{LockedProcess.FenceVariable}, and is killed when the lock is lost. Other exit codes: {Lost} the lock was lost, "
                + $"{Taken} somebody else still held it, {Failed} no member answered, 126 and 127 the command cannot be started.")
        {
            name, words, wait,
        };
        var talking = new Talking(command, hasJson: false, hasGroup: true);
        command.SetAction(parsed => Interrupt.Run(cancelled =>
        {
            double? seconds = parsed.GetValue(wait);
            if (seconds is not (null or (>= 0 and <= MostSeconds))) throw new CommandException("--wait: must be a number of seconds");
            return talking.RunAsync(parsed, client =>
            {
                var wanted = talking.GroupOf(parsed, client).GetLock(parsed.GetValue(name)!);
                return RunAsync(client, wanted, seconds, parsed.GetValue(words)!, cancelled);
            }, Failed);
        }));
        return command;
    }

    private static async Task<int> RunAsync(
        QuorateClient client, QuorateLock wanted, double? seconds, string[] words, CancellationToken cancelled)
    {
        // Whoever can cancel waits through outages of any length: that there is no member at all must be said before.
        await client.ConnectAsync(CancellationToken.None).WaitAsync(cancelled).ConfigureAwait(false);
        string name = wanted.Name;
        var grant = seconds is { } most
            ? await wanted.TryAcquireAsync(TimeSpan.FromSeconds(most), cancelled).ConfigureAwait(false)
            : await wanted.AcquireAsync(cancelled).ConfigureAwait(false);
        if (grant is null) return Program.Fail($"somebody else holds the lock {name} (see: quorate holder lock {name})", Taken);
        await using var given = grant.ConfigureAwait(false);
        int code = await LockedProcess.RunAsync(words, grant, cancelled).ConfigureAwait(false);
        return grant.IsHeld ? code
            : Program.Fail($"the lock {name} was lost while the command ran, and others may hold it: the command was killed", Lost);
    }
}

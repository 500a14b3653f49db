using System.CommandLine;
using System.Globalization;
using Quorate.Cli.ZooCfg;
using Quorate.Commands;
using Quorate.Recovery;

namespace Quorate.Cli.Recover;

/// <summary>The options and the action with which <c>quorate recover</c> recovers running instances.</summary>
internal sealed class InstanceRecoveryOptions
{
    private readonly Option<string?> _join = Flag.Optional<string?>(
        "--join",
        "HOST:PORT,...",
        "Recover the running instances at these peer addresses, instead of a directory; default: QUORATE_JOIN"
    );
    private readonly Option<string?> _name = Flag.Optional<string?>("--cluster-name", "NAME", "With --join: the name of their cluster");
    private readonly Option<string?> _use = Flag.Optional<string?>(
        "--use",
        "copies|backup|empty",
        "With --join: the data of the new cluster. Without it, the command only lists what has survived"
    );
    private readonly Option<string?> _backup = Flag.Optional<string?>(
        "--backup",
        "FILE",
        "With --use backup: a listed backup, or a file on this machine; default: the newest"
    );
    private readonly Option<string[]> _gone = Flag.Repeated(
        "--gone",
        "HOST:PORT,...",
        "With --join: confirm that these silent instances are gone for good"
    );
    private readonly Option<string[]> _unrelated = Flag.Repeated(
        "--unrelated",
        "HOST:PORT,...",
        "With --join: confirm that the processes at these addresses are no instances of the cluster"
    );
    private readonly Option<int> _lease = RestoreCommand.MaxLeaseOption();
    private readonly Option<string?> _retire = Flag.Optional<string?>(
        "--retire",
        "CLUSTER",
        "With --join: of two clusters with one name, give up the one with this ID"
    );
    private readonly Option<bool> _lower = Flag.Switch(
        "--accept-lower-tokens",
        "With --retire: continue even if the other cluster issues lower tokens"
    );
    private readonly Option<bool> _later = Flag.Switch(
        "--accept-later-backup",
        "With --use: continue although a backup shows that the silent voters kept running without the survivors"
    );
    private readonly ZooCfgOptions _sources;

    public InstanceRecoveryOptions(Command command)
    {
        int first = command.Options.Count;
        foreach (var option in new Option[] { _join, _name, _use, _backup, _gone, _unrelated, _lease, _later, _retire, _lower })
            command.Options.Add(option);
        _sources = new ZooCfgOptions(command);
        All = [.. command.Options.Skip(first)];
    }

    public Option[] All { get; }

    /// <param name="shared">The choices that a recovery of a directory has too.</param>
    public int Run(ParseResult parsed, RecoveryOrder shared, string? group, bool isConfirmed)
    {
        var options = ReadSettings(parsed);
        var choice = ReadChoice(parsed, shared with { Above = Math.Max(shared.Above, options.TokensAbove) }, group);
        using var client = new RecoveryClient(options);
        var survey = InstanceSurvey.TakeAsync(client, options).GetAwaiter().GetResult();
        foreach (string line in SurveyText.Found(survey).Append(""))
            Console.WriteLine(line);
        if (!Array.Exists(survey.Clusters, survey.HasQuorum))
            survey.InspectBackupsAsync(client).GetAwaiter().GetResult();
        var plan = new InstanceRecovery(survey, choice).Plan();
        Console.WriteLine(plan.Text);
        if (plan is RecoveryPlan.Listing)
            return 0;
        if (!isConfirmed)
            UserConfirmation.Require("", "nothing was changed");
        return Interrupt.Run(async interrupt =>
        {
            await new RecoverySteps(client, survey, interrupt).RunAsync(plan);
            Console.WriteLine(SurveyText.Done(plan));
            return 0;
        });
    }

    private QuorateOptions ReadSettings(ParseResult parsed)
    {
        var flags = new[] { (Setting: "join", Flag: _join), (Setting: "clusterName", Flag: _name) }
            .Where(given => parsed.GetValue(given.Flag) is not null)
            .Select(given => new GivenSetting(given.Setting, parsed.GetValue(given.Flag)!, given.Flag.Name));
        var settings = _sources.Load(parsed, flags);
        return settings.Options.Join.Length > 0
            ? settings.Valid()
            : throw new CommandException("recover needs --data DIR for a stopped member, or --join HOST:PORT for running instances");
    }

    private RecoveryChoice ReadChoice(ParseResult parsed, RecoveryOrder shared, string? group)
    {
        var (use, retire, backup) = (parsed.GetValue(_use), parsed.GetValue(_retire), parsed.GetValue(_backup));
        if (use is not null)
            CommandException.ThrowIfNotAllowed(["copies", "backup", "empty"], "--use", use);
        var order = shared with
        {
            Source = use is null ? default : Enum.Parse<RecoverySource>(use, ignoreCase: true),
            MaxLeaseMillis = RestoreCommand.MaxLeaseMillis(parsed, _lease),
            Backup = backup,
        };
        if (backup is not null && order.Source != RecoverySource.Backup)
            throw new CommandException("--backup needs --use backup");
        if (retire is not null && (use is not null || order.MaxLeaseMillis > 0 || parsed.GetValue<long>("--above") > 0))
            throw new CommandException("--retire creates no cluster, so it cannot be used with --use, --above or --max-lease");
        if (group is not null && (use is not null || retire is not null || order.AcceptsMissingPartitions))
            throw new CommandException("--group keeps the cluster, so it cannot be used with --use, --retire or --begin-empty");
        return new(order, use is not null, retire is null ? null : ParseCluster(retire), ReadList(parsed, _gone))
        {
            Group = group,
            Unrelated = ReadList(parsed, _unrelated),
            HasLocalBackup = File.Exists(backup),
            AcceptsLowerTokens = parsed.GetValue(_lower),
            AcceptsLaterBackup = parsed.GetValue(_later),
        };
    }

    private static string[] ReadList(ParseResult parsed, Option<string[]> option) =>
        [.. (parsed.GetValue(option) ?? []).SelectMany(static list => list.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))];

    private static ulong ParseCluster(string text) =>
        ulong.TryParse(
            text.Replace("0x", "", StringComparison.OrdinalIgnoreCase),
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture,
            out ulong id
        )
            ? id
            : throw new CommandException($"--retire {text}: this is not a cluster ID. Run the command without --retire to list the IDs");
}

using System.CommandLine;
using System.Globalization;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Http.Data;
using Quorate.Primitives.Groups;
using Quorate.Wire;
using Spectre.Console;

namespace Quorate.Cli.Data;

/// <summary>`quorate groups`: the partition groups of a running cluster.</summary>
internal static class GroupsCommand
{
    /// <summary>A group that takes longer is asked what it waits for.</summary>
    private static readonly TimeSpan s_usual = TimeSpan.FromSeconds(2);

    private static readonly string[] s_levels = [GroupRow.Disk, GroupRow.Mapped, GroupRow.Memory];
    private static readonly string[] s_modes = [.. Enum.GetValues<QuorateReplication>().Select(GroupJson.NameOf)];

    public static Command Make()
    {
        var command = new Command("groups", "Shows the partition groups of a cluster, makes them and deletes them. "
            + "The group default is not among them: every cluster has it.");
        var talking = new Talking(command, isRecursive: true);
        var timeout = new TimeoutOption(
            command, "gives up after so long, with exit code 1; default: none for create and set, otherwise 10", isRecursive: true);
        command.Subcommands.Add(Create(talking, timeout));
        command.Subcommands.Add(GroupsSetCommand.Make(talking, timeout, Name()));
        command.Subcommands.Add(Delete(talking, timeout));
        command.Subcommands.Add(Balance(talking, timeout));
        command.Subcommands.Add(Promote(talking, timeout));
        talking.SetCalls(command, timeout, async (parsed, client, cancelled) =>
        {
            var listed = await ((ConnectedGroups)client.Groups).ListWithHealthAsync(cancelled).ConfigureAwait(false);
            var groups = await Task.WhenAll(listed.Select(g => LookAsync(client, g))).WaitAsync(cancelled).ConfigureAwait(false);
            if (!talking.IsJson(parsed)) Show(groups);
            else foreach (var group in groups) Shown.Line(json => GroupJson.Write(json, group));
            return 0;
        });
        return command;
    }

    /// <summary>The catalogue knows what a group should be. Whether its partitions serve, they alone can say.</summary>
    private static async Task<QuorateGroupView> LookAsync(QuorateClient client, QuorateGroupView group)
    {
        if (group.State != QuorateGroupState.Serving) return group;
        int silent = await ((ConnectedGroups)client.Groups).CountSilentAsync(group, s_usual).ConfigureAwait(false);
        return silent == 0 ? group : group with
        {
            Trouble = $"{Text(silent)} of {Text(group.Partitions)} partitions {(silent == 1 ? "does" : "do")} not serve"
                + (group.Trouble.Length > 0 ? "; " + group.Trouble : ""),
        };
    }

    private static Argument<string> Name() =>
        new("NAME") { Description = "the group", CustomParser = static given => given.Tokens[0].Value.Trim() };

    private static Command Create(Talking talking, TimeoutOption timeout)
    {
        var name = Name();
        var usual = new QuorateGroupOptions();
        var partitions = new Option<int>("--partitions")
        {
            Description = "logs over which its names are spread, 1 to 64", HelpName = "N", DefaultValueFactory = _ => usual.Partitions,
        };
        var replicas = new Option<int?>("--replicas")
        {
            Description = "members that hold each; default: 3, or all members until there are 3", HelpName = "N",
        };
        var protocol = new Option<string>("--protocol")
        {
            Description = "raft, multi-paxos, zab or primary-backup", HelpName = "PROTOCOL", DefaultValueFactory = _ => usual.Protocol,
        };
        var storage = new Option<string>("--storage")
        {
            Description = "disk, or faster ones: mapped is empty after all machines restarted at once, memory after all members did",
            HelpName = "LEVEL",
            DefaultValueFactory = _ => usual.Storage,
        };
        var replication = new Option<string>("--replication")
        {
            Description = "primary-backup: synchronous, or asynchronous: answers do not wait for backups, and the newest are lost with the "
                + "primary",
            HelpName = "MODE", DefaultValueFactory = _ => GroupJson.NameOf(usual.Replication),
        };
        var label = new Option<string[]>("--label", "--labels")
        {
            Description = "only members with this label hold it; zone=a,b: with one of these", HelpName = "KEY=VALUE",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("create", "Makes a group, and waits until it serves.")
        {
            name, partitions, replicas, protocol, storage, label, replication,
        };
        command.SetAction(parsed => timeout.Run(parsed, cancelled => talking.RunAsync(parsed, async client =>
        {
            string wanted = parsed.GetValue(name)!;
            if (parsed.GetValue(replicas) is < 1) throw new CommandException("--replicas: must be more than 0");
            string mode = SettingValues.Word(parsed.GetValue(replication)!, s_modes);
            if (!s_modes.Contains(mode)) throw new CommandException($"--replication: '{mode}' is neither {string.Join(" nor ", s_modes)}");
            bool isAsynchronous = mode == GroupJson.NameOf(QuorateReplication.Asynchronous);
            await CreateAsync(client, wanted, new()
            {
                Partitions = parsed.GetValue(partitions), Replicas = parsed.GetValue(replicas) ?? 0,
                Protocol = SettingValues.Word(parsed.GetValue(protocol)!, GroupCatalogue.Protocols),
                Storage = SettingValues.Word(parsed.GetValue(storage)!, s_levels),
                Labels = LabelsOf(parsed.GetValue(label) ?? []),
                Replication = isAsynchronous ? QuorateReplication.Asynchronous : QuorateReplication.Synchronous,
            }, cancelled).ConfigureAwait(false);
            if (isAsynchronous) Console.Error.WriteLine(MayLose);
            if (!talking.IsJson(parsed)) Console.WriteLine($"the group {wanted} serves");
            else foreach (var group in await client.Groups.ListAsync(cancelled).ConfigureAwait(false))
                if (group.Name == wanted) Shown.Line(json => GroupJson.Write(json, group));
            return 0;
        }), () => $"the group {parsed.GetValue(name)} does not serve yet"));
        return command;
    }

    private static string LabelsOf(string[] given)
    {
        string text = string.Join(',', given);
        return Labels.Parse(text, isChoice: true, out string why) is null ? throw new CommandException("--label: " + why) : text;
    }

    private const string MayLose = "asynchronous: when a primary dies, up to 10,000 of its newest answers may be lost, and every lock and "
        + "session of that partition is. Two clients may then believe in one lock for a moment: use fencing tokens, which never come twice";

    private static async Task CreateAsync(QuorateClient client, string name, QuorateGroupOptions options, CancellationToken cancelled)
    {
        // Whoever can cancel waits through outages of any length: that there is no member at all must be said before.
        await client.ConnectAsync(CancellationToken.None).WaitAsync(cancelled).ConfigureAwait(false);
        var made = client.Groups.CreateAsync(name, options, cancelled);
        try
        {
            await ReportWhileAsync(made, () => WaitsForAsync(client, name, cancelled), cancelled).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Console.Error.WriteLine($"the cluster goes on making the group {name}: quorate groups shows how far it is, and quorate groups "
                + $"delete {name} ends it");
            throw;
        }
    }

    /// <summary>Waits for a change. If it takes long, prints what it waits for whenever that differs.</summary>
    public static async Task ReportWhileAsync(Task change, Func<Task<string>> describe, CancellationToken cancelled)
    {
        for (string said = ""; await Task.WhenAny(change, Task.Delay(s_usual, cancelled)).ConfigureAwait(false) != change;)
        {
            if (cancelled.IsCancellationRequested) break;
            string waits = await describe().ConfigureAwait(false);
            if (waits != said) Console.Error.WriteLine(said = waits);
        }
        await change.ConfigureAwait(false);
    }

    private static async Task<string> WaitsForAsync(QuorateClient client, string name, CancellationToken cancelled)
    {
        var groups = await client.Groups.ListAsync(cancelled).ConfigureAwait(false);
        var group = groups.FirstOrDefault(g => g.Name == name);
        string trouble = group is { Trouble.Length: > 0 } ? ": " + Shown.Tame(group.Trouble) : "";
        return group?.State switch
        {
            null => $"waiting for the members to take up the group {name}",
            QuorateGroupState.Deleting => $"waiting until the name of the former group {name} is free{trouble}",
            QuorateGroupState.Serving => $"waiting for the leaders of the {group.Partitions} partitions of {name}{trouble}",
            _ when group.Members.Count == 0 => $"waiting for members that can hold the group {name}{trouble}",
            _ => $"waiting until the members {string.Join(", ", group.Members)} have written down that they hold {name}{trouble}",
        };
    }

    private static Command Delete(Talking talking, TimeoutOption timeout)
    {
        var name = Name();
        var yes = new Option<bool>("--yes") { Description = "do not ask" };
        var force = new Option<bool>("--force")
        {
            Description = "also when a partition has lost most of its members for good: else the name stays taken",
        };
        var command = new Command("delete", "Deletes a group and all that is in it. Exit code 3: there is none.") { name, force, yes };
        talking.SetCalls(command, timeout, async (parsed, client, cancelled) =>
        {
            string given = parsed.GetValue(name)!;
            var group = (await client.Groups.ListAsync(cancelled).ConfigureAwait(false)).FirstOrDefault(g => g.Name == given);
            bool isForced = parsed.GetValue(force);
            if (group is not null && !parsed.GetValue(yes) && !IsAgreed(group, isForced)) throw new CommandException("nothing was deleted");
            bool isDone = await client.Groups.DeleteAsync(given, isForced, cancelled).ConfigureAwait(false);
            if (!isDone) return Program.Fail($"there is no group {given}", Talking.None);
            if (talking.IsJson(parsed)) Shown.Line(json => json.WriteBoolean("deleted", true));
            else Console.WriteLine($"the group {given} is deleted; its name is free when quorate groups does not show it any more");
            return 0;
        });
        return command;
    }

    private static Command Balance(Talking talking, TimeoutOption timeout)
    {
        var command = new Command("balance", "Lets replicas move apart, and until all members have about as many: after "
            + "members were added, or their labels changed.");
        talking.SetCalls(command, timeout, async (parsed, client, cancelled) =>
        {
            await client.Groups.BalanceAsync(cancelled).ConfigureAwait(false);
            if (talking.IsJson(parsed)) Shown.Line(json => json.WriteBoolean("balances", true));
            else Console.WriteLine("replicas move where that makes members more even; quorate groups shows where they are");
            return 0;
        });
        return command;
    }

    private static Command Promote(Talking talking, TimeoutOption timeout)
    {
        var name = Name();
        var partition = new Option<int>("--partition")
        {
            Description = "its number, as quorate groups shows it", HelpName = "N", Required = true,
        };
        var member = new Option<int>("--member") { Description = "who goes on with what it has", HelpName = "ID", Required = true };
        var yes = new Option<bool>("--yes") { Description = "do not ask" };
        var command = new Command("promote", "Primary-backup: lets a partition go on with a member that lacks something, when all that "
            + "have everything are gone for good.")
        {
            name, partition, member, yes,
        };
        talking.SetCalls(command, timeout, async (parsed, client, cancelled) =>
        {
            string group = parsed.GetValue(name)!;
            int number = parsed.GetValue(partition), next = parsed.GetValue(member);
            if (next is < 1 or > byte.MaxValue) throw new CommandException("--member: must be the number of a member");
            string lost = $"All that partition {number} of {group} answered and member {next} does not have will be lost, and so is "
                + "every lock and session there. The members that have it must not run any more, and what they had counts for nothing when "
                + "they come back";
            if (!parsed.GetValue(yes) && !IsAgreed(lost, "nothing was changed"))
                throw new CommandException("nothing was changed");
            await client.Groups.PromoteAsync(group, number, next, cancelled).ConfigureAwait(false);
            if (talking.IsJson(parsed)) Shown.Line(json => json.WriteBoolean("promoted", true));
            else Console.WriteLine($"member {next} is the primary of partition {number}. It lets clients in when all that was held there "
                + "has timed out");
            return 0;
        });
        return command;
    }

    private static bool IsAgreed(QuorateGroupView group, bool isForced) =>
        IsAgreed($"All that is in the group {group.Name} will be gone, and whoever holds something there loses it"
            + (isForced ? ". Members of it that are away must not run any more: else their clients and those of the next group of this "
            + "name may hold the same lock" : ""), "nothing was deleted");

    private static bool IsAgreed(string what, string otherwise)
    {
        if (Console.IsInputRedirected) throw new CommandException($"{otherwise}: say --yes to go on");
        Console.Write($"{what}. Go on? (yes/no) ");
        return string.Equals(Console.ReadLine()?.Trim(), "yes", StringComparison.OrdinalIgnoreCase);
    }

    private static void Show(IReadOnlyList<QuorateGroupView> groups)
    {
        if (groups.Count == 0)
        {
            Console.WriteLine("There is only the group that every cluster has. quorate groups create NAME makes another one.");
            return;
        }
        var table = new Table().Border(TableBorder.Rounded)
            .AddColumns("group", "protocol", "storage", "partitions", "replicas", "on members", "state", "what is wrong");
        foreach (var g in groups)
        {
            string on = string.Join(", ", g.Members) + (g.Labels.Length > 0 ? $" ({g.Labels})" : "");
            string[] row =
            [
                g.Name, ProtocolOf(g), g.Storage, Text(g.Partitions), g.Replicas == 0 ? "" : Text(g.Replicas), on,
                WordOf(g.State), Shown.Tame(g.Trouble),
            ];
            table.AddRow(row.Select(text => new Text(text)));
        }
        AnsiConsole.Write(table);
    }

    private static string ProtocolOf(QuorateGroupView group) =>
        group.Replication == QuorateReplication.Asynchronous ? $"{group.Protocol}, asynchronous" : group.Protocol;

    private static string WordOf(QuorateGroupState state) => state switch
    {
        QuorateGroupState.Serving => "serves",
        QuorateGroupState.Deleting => "is being deleted",
        _ => "is being made",
    };

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}

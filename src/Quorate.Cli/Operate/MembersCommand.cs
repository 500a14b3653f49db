using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Quorate.Commands;
using Quorate.Http;
using Quorate.Runtime.Groups;
using Spectre.Console;

namespace Quorate.Cli.Operate;

/// <summary>
/// `quorate members ...`. add, remove and promote change one voter at a time (Raft §4.1), voters gives all votes at once (zab.md §4.2),
/// accept-loss gives up damaged entries (storage.md §2.4).
/// </summary>
internal static class MembersCommand
{
    private const string Members = "/api/members/";

    public static Command Make()
    {
        var command = new Command("members",
            "Lists who is there, members and clients; its subcommands change who belongs to the cluster. Any member is asked, and where "
                + "somebody leads, a change goes on to the leader.");
        var http = new AskingOptions(command, recursive: true);
        var json = new Option<bool>("--json") { Description = "JSON instead of the table" };
        command.Options.Add(json);
        command.SetAction(parsed => List(http.Of(parsed), parsed.GetValue(json)));
        command.Subcommands.Add(Add(http));
        command.Subcommands.Add(OfOne("promote", "Gives a learner that has caught up its vote.", http));
        command.Subcommands.Add(Remove(http));
        command.Subcommands.Add(OfOne("keep", "Cancels the drain that remove has started: the member may hold replicas again.", http));
        command.Subcommands.Add(Voters(http));
        command.Subcommands.Add(Approve(http));
        command.Subcommands.Add(Keys(http));
        command.Subcommands.Add(AcceptLoss(http));
        return command;
    }

    private static int List(Asking asking, bool json) => Interrupt.Run(async _ =>
    {
        string text = await Member.ReadAsync(asking, "/api/members").ConfigureAwait(false);
        if (json)
        {
            Console.Write(text);
            return 0;
        }
        var table = new Table().Border(TableBorder.Rounded)
            .AddColumns("who", "state", "address", "connected to", "version", "labels", "load");
        foreach (var p in JsonSerializer.Deserialize(text, ApiJson.Default.IReadOnlyListPeerView) ?? [])
        {
            string name = p.Name.Length > 0 ? p.Name : p.Id;
            string[] row =
            [
                $"{p.Kind} {name}", p.State, p.Address, p.Kind == "member" ? "" : $"member {p.Member}", p.Version, p.Labels,
                p.Load.ToString(CultureInfo.InvariantCulture) + (p.Kind == "member" ? " %" : ""),
            ];
            table.AddRow(row.Select(static cell => new Text(cell)));
        }
        AnsiConsole.Write(table);
        return 0;
    });

    /// <summary>Has it done, and says so.</summary>
    public static int Do(Asking asking, string path) => Interrupt.Run(async _ =>
    {
        await Member.DoAsync(asking, path).ConfigureAwait(false);
        Console.WriteLine("done");
        return 0;
    });

    private static Argument<int> Id() => new("ID") { Description = "its number" };

    private static Command Add(AskingOptions http)
    {
        var id = Id();
        var address = new Argument<string>("HOST:PORT") { Description = "its peer address, where it listens to the other members" };
        var command = new Command("add",
            "Adds a learner: it gets the log and does not vote. Then start it with the same list of members. "
                + "In a caspaxos group it takes its vote by itself.") { id, address };
        command.SetAction(parsed =>
        {
            string number = IdText(parsed.GetValue(id)), where = parsed.GetValue(address)!;
            if (Address.Parse(where, out string reason) is null) throw new CommandException($"'{where}' is not HOST:PORT: {reason}");
            return Do(http.Of(parsed), $"{Members}add?id={number}&address={Uri.EscapeDataString(where)}");
        });
        return command;
    }

    private static Command OfOne(string name, string about, AskingOptions http)
    {
        var id = Id();
        var command = new Command(name, about) { id };
        command.SetAction(parsed => Do(http.Of(parsed), $"{Members}{name}?id={IdText(parsed.GetValue(id))}"));
        return command;
    }

    private static Command Remove(AskingOptions http)
    {
        var id = Id();
        var command = new Command("remove", "Removes a member. Its replicas of groups move to other members first.") { id };
        var timeout = new TimeoutOption(command, "waits so long for its replicas to move; default: reports the progress and exits with 1");
        command.SetAction(parsed =>
        {
            string path = $"{Members}remove?id={IdText(parsed.GetValue(id))}", last = "no member has answered";
            if (!timeout.IsGiven(parsed)) return Do(http.Of(parsed), path);
            return timeout.Run(parsed, async cancelled =>
            {
                for (bool drains = false; ; await Task.Delay(250, cancelled).ConfigureAwait(false))
                {
                    try
                    {
                        await Member.DoAsync(http.Of(parsed), path).WaitAsync(cancelled).ConfigureAwait(false);
                        Console.WriteLine("done");
                        return 0;
                    }
                    catch (CommandException notYet)
                        when (drains || notYet.Message.Contains(MemberDrains.InProgress, StringComparison.Ordinal))
                    {
                        (drains, last) = (true, notYet.Message); // from now on, a change of leaders is waited out as well
                    }
                }
            }, () => last);
        });
        return command;
    }

    private static Command Voters(AskingOptions http)
    {
        var ids = new Argument<int[]>("ID") { Description = "who votes from now on", Arity = ArgumentArity.OneOrMore };
        var command = new Command("voters",
            "Gives exactly these members a vote, in one step (zab; the other protocols change one voter at a time). "
                + "They have caught up; every other voter stays as a learner.") { ids };
        command.SetAction(parsed =>
            Do(http.Of(parsed), $"{Members}voters?ids={string.Join(',', parsed.GetValue(ids)!.Select(IdText))}"));
        return command;
    }

    private static string IdText(int id)
    {
        string text = id.ToString(CultureInfo.InvariantCulture);
        return id is > 0 and < 255 ? text : throw new CommandException($"'{text}' is not allowed; an id is a number from 1 to 254");
    }

    /// <summary>In a group whose members have keys: f + 1 operators say the same, each to its own member (pbft.md §17 H7).</summary>
    private static Command Approve(AskingOptions http)
    {
        var line = new Argument<string[]>("LINE")
        {
            Description = "the new member's line as `quorate keys new` prints it: it replaces the member with that id, or is added",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var without = new Option<int?>("--without") { Description = "in place of a line: the member that goes", HelpName = "ID" };
        var command = new Command("approve",
            "Approves a change of the members of a pbft group. Nothing happens until more members say the same than may be Byzantine: "
                + "each operator tells the own member, or one operator tells several.") { line, without };
        command.SetAction(parsed => Interrupt.Run(async _ =>
        {
            string said = string.Join(' ', parsed.GetValue(line) ?? []);
            int? gone = parsed.GetValue(without);
            if (said.Length > 0 == gone is not null) throw new CommandException("approve: needs a member's line, or --without ID");
            if (gone is < 1 or > 254) throw new CommandException("--without: must be a number from 1 to 254");
            if (said.Length > 0 && KeysFile.ReadLine(said, out var _) is { } wrong) throw new CommandException(wrong);
            string query = gone is { } id ? "without=" + IdText(id) : "line=" + Uri.EscapeDataString(said);
            var answers = await Member.AskEachAsync(http.Of(parsed), $"{Members}approve?{query}").ConfigureAwait(false);
            foreach (var (member, _, answer) in answers) Console.WriteLine($"{member}: {answer}");
            return answers.All(a => a.Done) ? 0 : 1;
        }));
        return command;
    }

    /// <summary>A single member could name anybody: several are asked, and must say the same.</summary>
    private static Command Keys(AskingOptions http)
    {
        var command = new Command("keys",
            "Prints the keys file for a member that joins now (pbft). Ask more members than may be Byzantine: they must say the same.");
        command.SetAction(parsed => Interrupt.Run(async _ =>
        {
            var answers = await Member.AskEachAsync(http.Of(parsed), Members + "keys").ConfigureAwait(false);
            foreach (var (member, done, said) in answers)
            {
                if (!done) throw new CommandException($"{member}: {said}", 1);
                if (said != answers[0].Said)
                    throw new CommandException($"{member} and {answers[0].Member} do not say the same: one is behind, or Byzantine", 1);
            }
            Console.WriteLine(answers[0].Said);
            return 0;
        }));
        return command;
    }

    /// <summary>Asked of the damaged member itself, never passed on: what another one holds is not what is lost.</summary>
    private static Command AcceptLoss(AskingOptions http)
    {
        var indexes = new Option<string>("--indexes")
        {
            Description = "the damaged positions that are lost, all from the lowest on, as its status and log name them",
            HelpName = "N,N-N", Required = true,
        };
        var command = new Command("accept-loss",
            "Accepts that damaged entries of a member's log are lost for good, with everything above the lowest of them. "
                + "Only when no leader can bring it past them: what they held may have been acknowledged.") { indexes };
        command.SetAction(parsed =>
        {
            string named = parsed.GetValue(indexes)!;
            if (LogIndexes.Parse(named, out string reason) is null) throw new CommandException("--indexes: " + reason);
            var asking = http.Of(parsed);
            if (asking.Places.Count != 1) throw new CommandException("--http: name the damaged member alone: no other is asked");
            return Do(asking, $"{Members}accept-loss?indexes={Uri.EscapeDataString(named)}");
        });
        return command;
    }
}

/// <summary>`quorate transfer-leadership`.</summary>
internal static class TransferCommand
{
    public static Command Make()
    {
        var to = new Option<int?>("--to")
        {
            Description = "the member that shall lead; default: the one that is furthest", HelpName = "ID",
        };
        var command = new Command("transfer-leadership", "Hands leadership over; asked of any member, it goes on to the leader.") { to };
        var http = new AskingOptions(command);
        command.SetAction(parsed => MembersCommand.Do(http.Of(parsed),
            parsed.GetValue(to) is { } id ? string.Create(CultureInfo.InvariantCulture, $"/api/transfer?to={id}") : "/api/transfer"));
        return command;
    }
}

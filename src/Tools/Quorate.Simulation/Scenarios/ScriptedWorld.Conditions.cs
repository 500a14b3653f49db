using System.Globalization;
using System.Text;
using Quorate.Runtime.Sessions;
using Quorate.Simulation.Served;
using Quorate.Simulation.Typed;

namespace Quorate.Simulation.Scenarios;

/// <summary>The conditions of <c>until</c> and <c>expect</c>. Each returns the reason why it does not hold, or null if it holds.</summary>
internal sealed partial class ScriptedWorld
{
    private Func<string?> Condition(CommandTokens tokens)
    {
        if (tokens.Take("not"))
        {
            string line = tokens.Line;
            var inner = Condition(tokens);
            return () => inner() is null ? $"the negated condition holds: {line}" : null;
        }
        string subject = tokens.Next("a condition");
        if (_clients.TryGetValue(subject, out var client))
            return client.Condition(tokens);
        return subject switch
        {
            "nobody" => OfNobody(tokens),
            "somebody" when tokens.Take("leads") => () => _members.Values.Any(Leads) ? null : "there is no leader",
            "everybody" when tokens.Take("connected") => () =>
                _clients.Values.FirstOrDefault(c => !c.IsConnected) is { } other ? $"{other.Name} is not connected" : null,
            "voters" => OfConfiguration(string.Join(' ', tokens.Rest())),
            "digests" when tokens.Take("equal") => DigestsDiffer,
            "owner" => OfOwner(tokens.Next("a path"), tokens.Next("an owner"), At(tokens)),
            "node" => OfNode(tokens),
            "holder" => OfHolder(tokens.Next("a lock"), tokens.Next("a holder"), At(tokens)),
            "order" => OfOrder(tokens.Next("the first text"), tokens.Next("the second text")),
            _ => OfMember(MemberOf(subject), tokens),
        };
    }

    private Func<string?> OfNobody(CommandTokens tokens) =>
        tokens.Next("'leads' or 'serves'") switch
        {
            "leads" => () => _members.Values.FirstOrDefault(Leads) is { } leader ? $"{NameOf(leader)} leads" : null,
            "serves" => () => _members.Values.FirstOrDefault(Serves) is { } member ? $"{NameOf(member)} serves" : null,
            var other => throw new ScenarioException($"unknown condition 'nobody {other}'; use 'leads' or 'serves'"),
        };

    private Func<string?> OfMember(SimMember member, CommandTokens tokens)
    {
        string name = NameOf(member),
            what = tokens.Next("a condition");
        Func<bool> holds = what switch
        {
            "leads" => () => Leads(member),
            "serves" => () => Serves(member),
            "up" => () => member.Alive,
            "down" => () => !member.Alive,
            "formed" => () => member.Alive && member.Member.Formed,
            "votes" => () =>
                _members.Values.FirstOrDefault(Leads) is { } leader
                && leader.Member.Sessions.Configuration.Find(new ReplicaId((byte)member.Number)) is { Voter: true } m
                && member.Alive
                && m.Directory == member.Member.Store.Identity.Directory,
            "learns" => () =>
                _members.Values.FirstOrDefault(Leads) is { } leader
                && leader.Member.Sessions.Configuration.Find(new ReplicaId((byte)member.Number)) is { Voter: false },
            "said" => Told(member, tokens.Next("a text")),
            "connections" => Connections(member, int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture)),
            "level" => () =>
                member.Alive
                && _members
                    .Values.Where(m => m.Alive && m.Member.Host is not null)
                    .All(m => m.Member.Sessions.AppliedIndex <= member.Member.Sessions.AppliedIndex),
            _ => throw new ScenarioException($"unknown member condition '{what}'"),
        };
        return () =>
            holds() ? null : $"'{name} {what}' is false ({StatusOf(member)}; {string.Join("; ", _told[member.Number].TakeLast(3))})";
    }

    private static Func<bool> Connections(SimMember member, int count) =>
        () => (member is { Alive: true, Member.Host: not null } ? member.Member.Sessions.ConnectionCount : 0) == count;

    private Func<bool> Told(SimMember member, string text) =>
        () => _told[member.Number].Exists(t => t.Contains(text, StringComparison.Ordinal));

    private static string StatusOf(SimMember member) =>
        !member.Alive ? "down"
        : member.Member.Host is null ? "not formed"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{member.Member.Status.Role}, term {member.Member.Status.Term}, applied {member.Member.Sessions.AppliedIndex}, {(member.Member.Sessions.Serving ? "serving" : "not serving")}"
        );

    private bool Serves(SimMember member) =>
        member is { Alive: true, Member.Host: not null } && member.Member.Sessions.Serving && Schedule.NowMicros >= member.PausedUntil;

    /// <summary>Both texts appear in the transcript, in this order.</summary>
    private Func<string?> OfOrder(string first, string second) =>
        () =>
        {
            int a = _all.FindIndex(l => l.Contains(first, StringComparison.Ordinal)),
                b = _all.FindIndex(l => l.Contains(second, StringComparison.Ordinal));
            return a < 0 || b < 0 ? $"the transcript does not contain '{(a < 0 ? first : second)}'"
                : a < b ? null
                : $"'{second}' came before '{first}'";
        };

    private Func<string?> OfConfiguration(string wanted) =>
        () =>
            _members.Values.FirstOrDefault(Leads) is not { } leader ? "there is no leader"
            : ConfigurationOf(leader) == wanted ? null
            : $"the configuration is {ConfigurationOf(leader)}";

    /// <summary>Compares the applied index and the state of all serving members.</summary>
    private string? DigestsDiffer()
    {
        SimMember? first = null;
        foreach (var member in _members.Values)
        {
            if (!Serves(member))
                continue;
            first ??= member;
            if (member.Member.Sessions.AppliedIndex != first.Member.Sessions.AppliedIndex)
                return $"{NameOf(first)} and {NameOf(member)} have not applied the same index";
            if (StateSnapshots.DigestOf(member.Member.Sessions) != StateSnapshots.DigestOf(first.Member.Sessions))
                return $"the states of {NameOf(first)} and {NameOf(member)} differ";
        }
        return first is null ? "no member is serving" : null;
    }

    /// <summary>Selects the member named after <c>at</c>, or else all serving members.</summary>
    private Func<IEnumerable<SimMember>> At(CommandTokens tokens)
    {
        if (!tokens.Take("at"))
            return () => _members.Values.Where(Serves);
        var member = MemberOf(tokens.Next("a member"));
        return () => [member];
    }

    private Func<string?> OfOwner(string path, string owner, Func<IEnumerable<SimMember>> at) =>
        () =>
        {
            foreach (var member in at())
            {
                var tree = member.Machine.Tree;
                int node = tree.Find(Encoding.UTF8.GetBytes(path));
                string found = node == 0 ? "nobody" : OwnerOf(tree.Stat(node).EphemeralOwner);
                if (found != owner)
                    return $"at {NameOf(member)}, {path} is owned by {found}";
            }
            return null;
        };

    /// <summary><c>holder build X at n2</c> checks the holder of a lock in the replicated state.</summary>
    private Func<string?> OfHolder(string name, string holder, Func<IEnumerable<SimMember>> at) =>
        () =>
        {
            foreach (var member in at())
            {
                var held = SimWaitQueueRows.Of(member, [name], []).Find(static r => r.Token > 0);
                string found = held == default ? "nobody" : OwnerOf(held.Entry.Session);
                if (found != holder)
                    return $"at {NameOf(member)}, {name} is held by {found}";
            }
            return null;
        };

    /// <summary><c>node /a everywhere · node /a nowhere · node /q children 60 · node /a data v1 at n2</c>.</summary>
    private Func<string?> OfNode(CommandTokens tokens)
    {
        byte[] path = Encoding.UTF8.GetBytes(tokens.Next("a path"));
        string what = tokens.Next("a node condition");
        int children = what == "children" ? int.Parse(tokens.Next("a number"), CultureInfo.InvariantCulture) : 0;
        string? data = what == "data" ? tokens.Next("data") : null;
        var at = At(tokens);
        return () =>
        {
            foreach (var member in at())
            {
                var tree = member.Machine.Tree;
                int node = tree.Find(path);
                bool fits = what switch
                {
                    "everywhere" => node != 0,
                    "nowhere" => node == 0,
                    "children" => node != 0 && tree.ChildCount(node) == children,
                    "data" => node != 0 && tree.Data(node).SequenceEqual(Encoding.UTF8.GetBytes(data!)),
                    _ => throw new ScenarioException($"unknown node condition '{what}'"),
                };
                if (!fits)
                    return $"the condition is false at {NameOf(member)}: {tokens.Line}";
            }
            return at().Any() ? null : "no member is serving";
        };
    }
}

using Quorate.Runtime.Membership;
using Quorate.Simulation.Served;

namespace Quorate.Simulation.Scenarios;

/// <summary>Operator commands for a running cluster.</summary>
internal sealed partial class ScriptedWorld
{
    private bool RunOperatorCommand(string verb, CommandTokens tokens)
    {
        switch (verb)
        {
            case "transfer":
                string target = tokens.Next("a member");
                if (tokens.Take("later"))
                    AskTransfer(MemberOf(target));
                else
                    Transfer(target);
                return true;
            case "snapshot":
                string at = tokens.Next("a member");
                string? stored = null;
                MemberOf(at).Member.Host!.AskSnapshot(answer => stored = answer);
                MemberOf(at).WakeAt(Schedule.NowMicros + 1);
                if (tokens.Take("later"))
                    return true;
                Until(tokens, () => stored is null ? "no snapshot was stored" : null);
                Print($"{at}: {TranscriptFormatter.Plain(stored!)}");
                return true;
            case "members":
                Change(tokens);
                return true;
            default:
                return false;
        }
    }

    private void Transfer(string name)
    {
        var target = MemberOf(name);
        long deadline = Schedule.NowMicros + Timeout;
        while (!Leads(target))
        {
            if (Schedule.NowMicros > deadline)
                throw new ScenarioException($"{name} did not become the leader in time");
            AskTransfer(target);
            for (int i = 0; i < 50 && !Leads(target); i++)
                Run(10_000);
        }
        Settles();
    }

    private void AskTransfer(SimMember target)
    {
        if (_members.Values.FirstOrDefault(Leads) is not { } leader)
            return;
        leader.Member.Host!.Ask(ProposalKind.Transfer, null, new ReplicaId((byte)target.Number), (_, _) => { });
        leader.WakeAt(Schedule.NowMicros + 1);
    }

    /// <summary>
    /// <c>members add|promote|remove n4 [at n2]</c> sends a change to the leader or the named member, and prints the result.
    /// </summary>
    private void Change(CommandTokens tokens)
    {
        string verb = tokens.Next("a change"),
            name = tokens.Next("a member");
        var change = verb switch
        {
            "add" => MembershipChange.Add,
            "promote" => MembershipChange.Promote,
            "remove" => MembershipChange.Remove,
            _ => throw new ScenarioException($"unknown membership change '{verb}'; use add, promote or remove"),
        };
        var asked = tokens.Take("at") ? MemberOf(tokens.Next("a member")) : Leader();
        bool answered = false;
        var member = MemberOf(name);
        asked.Member.Membership.Change(change, new ReplicaId((byte)member.Number), member.PeerAddress, wrong =>
        {
            answered = true;
            Print($"members {verb} {name}: {wrong?.Text ?? "done"}");
        });
        asked.WakeAt(Schedule.NowMicros + 1);
        if (tokens.Take("later"))
            return;
        Until(tokens, () => answered ? null : "the change was not answered");
        Settles();
    }

    public bool Leads(SimMember member) =>
        member is { Alive: true, Member.Host: not null } && member.Member.Sessions.Leading && Schedule.NowMicros >= member.PausedUntil;

    private SimMember Leader() =>
        _members.Values.Where(Leads).OrderByDescending(m => m.Member.Status.Term).FirstOrDefault()
        ?? throw new ScenarioException("there is no leader");

    /// <summary>Formats a configuration, such as <c>n1 n2 n3?</c>. A question mark denotes a learner.</summary>
    public string ConfigurationOf(SimMember member) =>
        string.Join(' ', member.Member.Sessions.Configuration.Members.Select(m => m.Voter ? $"n{m.Id.Value}" : $"n{m.Id.Value}?"));
}

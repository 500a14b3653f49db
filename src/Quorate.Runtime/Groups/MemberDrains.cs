using Quorate.Kernel.Typed;
using Quorate.Runtime.Membership;

namespace Quorate.Runtime.Groups;

/// <summary>Moves all replicas away from a member before an operator removes it, or cancels that (partitions.md §4.3).</summary>
internal sealed class MemberDrains(Member member, ICatalogue catalogue, OwnClient client, GroupAdmission admission)
{
    /// <summary>Part of every answer that reports a drain in progress. `quorate members remove --timeout` waits on it.</summary>
    public const string InProgress = "is being drained";

    /// <summary>Starts to drain a member that an operator removes, unless that cannot succeed. A refusal changes nothing.</summary>
    /// <returns>The refusal or the progress, or <see langword="null"/> if the member holds no replica.</returns>
    public string? WhyNotEmpty(ReplicaId id)
    {
        var holding = catalogue.Groups.Where(g => g.Partitions.Any(p => p.Names(id))).ToList();
        if (holding.Count == 0) return null;
        if (member.Membership.WhyNot(MembershipChange.Remove, id, "") is { } refusal) return refusal;
        string? trouble = holding.Find(static g => g.Trouble.Length > 0)?.Trouble;
        if (!holding.TrueForAll(g => g.Drained.Contains(id.Value)))
        {
#if MUTANTS
            if (Mutants.On(Mutant.RefusedRemovalDrains)) Drain(id, true);
#endif
            if (admission.WhyNotDrained(id) is { } why) return $"member {id.Value} cannot be removed, and nothing was changed: {why}";
            Drain(id, true);
            trouble = null;
        }
        return $"member {id.Value} {InProgress}, and still holds {holding.Sum(g => g.Partitions.Count(p => p.Names(id)))} replicas of " +
            $"groups{(trouble is null ? "" : $" ({trouble})")}. Repeat this command until it succeeds, or cancel the drain with: " +
            $"quorate members keep {id.Value}";
    }

    /// <summary>Starts or cancels the drain of a member without any check.</summary>
    public void Drain(ReplicaId id, bool drains, Action<AnswerCode>? heard = null, Action? lost = null) =>
        client.Say(GroupOperation.Drain, w =>
        {
            w.Byte(id.Value);
            w.Bool(drains);
        }, heard, lost);

    /// <summary>Cancels the drain of a member. The answer is <see langword="null"/> when that is committed, or if there is none.</summary>
    public void Keep(ReplicaId id, Action<string?> answer)
    {
        const string unknown = "the leader changed before the drain was cancelled: repeat this command" + ChangeOutcome.MayHappen;
        if (member.Membership.WhyNot(MembershipChange.Keep, id, "") is { } refusal) answer(refusal);
        else if (catalogue.Groups.Count == 0) answer(null);
        else Drain(id, false, code => answer(code == AnswerCode.Done ? null : unknown), () => answer(unknown));
    }
}

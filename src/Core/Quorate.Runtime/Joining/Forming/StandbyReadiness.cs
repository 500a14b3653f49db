namespace Quorate.Runtime.Joining;

/// <summary>Decides whether a candidate of a full cluster could take a member's place, and is therefore ready (joining.md §4.3).</summary>
internal sealed class StandbyReadiness(Instance instance, long startedAt)
{
    /// <summary>The interval at which a standby asks the leader. It also covers the time that the leader takes to notice a failure.</summary>
    private const long StandbyMicros = 1_000_000;

    /// <summary>The intervals for which a candidate stays quiet, beyond one for each address that the leader may dial first.</summary>
    private const int QuietIntervals = 5;

    public bool WasDialed { get; private set; }

    public bool HasBeenReady { get; private set; }

    /// <summary>Gets the interval at which the candidate of a full cluster asks the leader.</summary>
    public long AskMicros => WasDialed ? StandbyMicros : (QuietIntervals + instance.View.Contacts.Count) * StandbyMicros;

    /// <summary>Notes a call. A leader of release 0.3.0 does not state which address it has dialed.</summary>
    public void OnCall(InstanceCard caller) =>
        WasDialed |=
            caller.ClusterName == instance.Settings.ClusterName
            && caller.Member is { IsLeader: true }
            && (caller.Dialed.Length == 0 || caller.Dialed == instance.Settings.Address);

    public Candidacy Evaluate(ConfiguredMember leader)
    {
        bool wasDialed = WasDialed;
        Mutants.Swap(Mutant.StandbyReadyUndialed, ref wasDialed, true);
        if (!wasDialed)
            return Candidacy.Joining(
                $"waiting for member {leader.Id.Value} to dial {instance.Settings.Address}. If this lasts, check the firewall and 'advertise'"
            );
        HasBeenReady =
            !instance.Directory.IsNew
            || instance.View.Contacts.Any(c =>
                c.Answer?.Directory == leader.Directory && c.HeardAt - startedAt >= StandbyMicros && IsSettled(c.Answer)
            );
        if (!HasBeenReady)
            return Candidacy.Joining("waiting until the cluster has no member to replace");
        instance.Directory.MarkReady();
        return Candidacy.Standby;
    }

    /// <summary>A leader of release 0.3.0 does not state it, so the members' own cards decide.</summary>
    private bool IsSettled(InstanceCard leader) =>
        leader.Member is { IsLeader: true } member
        && (
            member.IsSettled
            ?? Array.TrueForAll(member.Applied.Configuration.Members, m =>
                instance.View.Answers.Any(card => card.Directory == m.Directory && !card.IsDeparting)
            )
        );
}

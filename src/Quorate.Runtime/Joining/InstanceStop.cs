namespace Quorate.Runtime.Joining;

/// <summary>How far the stop of a member has come (joining.md §6). The numbers are sent to other members.</summary>
internal enum StopStage : byte
{
    /// <summary>It is not stopping, or its release announces no stages.</summary>
    None = 0,

    /// <summary>Its application is stopping, and still needs the cluster.</summary>
    Draining = 1,

    /// <summary>Its application has stopped, or it has none.</summary>
    Released = 2,

    /// <summary>It is one of the last members, and has disconnected its clients.</summary>
    Closed = 3,

    /// <summary>It only keeps the quorum for the final backups of the others.</summary>
    Finished = 4,
}

/// <summary>Writes the backups of a member whose data may end with its process.</summary>
internal interface IDepartureBackups
{
    /// <summary>Starts a backup that supersedes the previous one. The callback learns on the event loop whether it was written.</summary>
    /// <param name="stalled">The partitions without a quorum, which must not prevent a backup of the others.</param>
    void Write(bool isFinal, int[] stalled, Action<bool> completed);
}

/// <summary>Tracks the stop of an instance, from the signal to the end of its application (joining.md §6).</summary>
internal sealed class InstanceStop(Instance instance)
{
    private readonly HashSet<string> _notified = [];

    public StopStage Stage { get; private set; }

    public bool HasBegun => Stage != StopStage.None;

    /// <summary>Gets a value indicating whether the stop has begun before the end of an application.</summary>
    public bool HasApplication { get; private set; }

    /// <summary>Gets or sets the writer of backups, which is <see langword="null"/> without a backup directory.</summary>
    public IDepartureBackups? Backups { get; set; }

    /// <summary>Enters a stage and announces it, unless the stop has come further already.</summary>
    public void Advance(StopStage stage)
    {
        if (stage <= Stage)
            return;
        Stage = stage;
        HasApplication |= stage == StopStage.Draining;
        instance.Managed?.Departure.OnStage(stage);
    }

    /// <summary>Describes a stopping candidate. It has a kind of its own, so that no leader of any release admits it.</summary>
    public static InstanceCard Describe(InstanceCard card)
    {
        var kind = new InstanceKind("stopping");
        Mutants.Swap(Mutant.StoppingCandidateAdmitted, ref kind, card.Kind);
        return card with { IsDeparting = true, Kind = kind };
    }

    /// <summary>A stopping candidate sends its new card to every address once, and then in turn.</summary>
    public Urgency UrgencyOf(Contact contact) => _notified.Add(contact.Address) ? Urgency.Urgent : Urgency.Background;
}

namespace Quorate.Lessons.Runs;

/// <summary>A member, client or service that takes part in a run. The run calls it only through <see cref="Cluster.Step"/>.</summary>
internal abstract class Participant(string name)
{
    public string Name => name;

    public virtual ParticipantKind Kind => ParticipantKind.Member;

    /// <inheritdoc cref="MemberView.Group"/>
    public virtual string? Group => null;

    public abstract bool IsUp { get; }

    /// <summary>Gets the time at which <see cref="Wake"/> must be called, or <see cref="Instant.Never"/>.</summary>
    public virtual long NextWake => Instant.Never;

    /// <summary>Gets the name and the deadline of the timer to show. A core may wake earlier. Never hides the timer.</summary>
    public virtual (string Key, long Deadline) Timer => ("timer", NextWake);

    public virtual bool CanCrash => true;
    public virtual bool CanPropose => true;
    public virtual bool HasDisk => false;
    public virtual int PendingWrites => 0;

    /// <summary>Gets or sets whether writes stay pending until the action <c>sync</c>.</summary>
    public bool HoldsWrites { get; set; }

    /// <summary>Gets whether the invariants apply to the participant. They do not once it has lied.</summary>
    public virtual bool IsCorrect => true;

    /// <summary>Gets the protocol's own actions to offer, each of the form <c>VERB NAME ...</c>.</summary>
    public virtual IEnumerable<string> OwnActions => [];

    public abstract void Start();

    public abstract MemberState Describe();

    public virtual void Crash() { }

    public virtual void Wake() { }

    public virtual void Propose(string value) { }

    /// <summary>Completes all pending writes.</summary>
    public virtual void Sync() { }

    /// <summary>Runs one of the protocol's own actions. Returns false if there is no such action.</summary>
    public virtual bool TryRun(string verb, Words words) => false;
}

namespace Quorate.Simulation.Explore;

/// <summary>
/// Adapts a protocol to the explorer. It defines a member's possible steps, a core's fingerprint under a renaming of members, the global
/// invariants, and the trace text.
/// </summary>
internal abstract class ExploredProtocol
{
    /// <summary>The protocols that can be explored.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["raft", "multi-paxos", "zab", "totem", "pbft", "caspaxos", "primary-backup", "2pc", "3pc"];

    public static ExploredProtocol Of(ExploreBounds bounds) => bounds.Protocol switch
    {
        "raft" => new ExploredRaft(bounds),
        "multi-paxos" => new ExploredMultiPaxos(bounds),
        "caspaxos" => new ExploredCasPaxos(bounds),
        "zab" => new ExploredZab(bounds),
        "totem" => new ExploredTotem(bounds),
        "pbft" => new ExploredPbft(bounds),
        "primary-backup" => new ExploredBackup(bounds),
        "2pc" or "3pc" => new ExploredCommit(bounds),
        _ => throw new ArgumentException($"no core of '{bounds.Protocol}' can be explored", nameof(bounds)),
    };

    public abstract IProtocolCodec Codec { get; }

    /// <summary>Voters that have a core, and who stands by.</summary>
    public abstract int Members { get; }

    /// <summary>What a member's first life finds promised.</summary>
    public virtual Promise FirstPromise => default;

    /// <summary>A disk takes no time, and what a member says to itself comes at once: to be late with either is to be late with everything that follows. Not where somebody crashes.</summary>
    public virtual bool IsAtOnce => false;

    /// <summary>Whose time-outs make a leader, or a ring of all: member 1's, and so many in all.</summary>
    public virtual int Callers => 1;

    /// <summary>Where the members' clocks stand when their first life has begun: nobody has heard anything lately.</summary>
    public abstract long FirstNow { get; }

    /// <summary>States that differ only in the members' names are one. Not where a name stands in bytes that are printed as they are.</summary>
    public abstract bool Interchangeable { get; }

    /// <summary>A snapshot takes nothing of the log above it away.</summary>
    public virtual bool EntriesAreVotes => false;

    public abstract IProtocolCore MakeCore();

    /// <summary>The term, ballot, epoch that the member is in.</summary>
    public abstract ulong TermOf(ExploredNode node);

    /// <summary>The configuration that this member was formed with; nothing for one that stands by.</summary>
    public abstract IEnumerable<ConfigurationAt> FormedOf(ReplicaId id);

    /// <summary>Records of its own log, for a core that keeps a table and no log (<see cref="Recovered.Records"/>).</summary>
    public virtual IReadOnlyList<Payload> RecordsOf(ExploredNode node) => [];

    /// <summary>A core has begun: what its host tells it first.</summary>
    public virtual void Begun(ExploredNode node, ExploredStep host) { }

    /// <summary>Every step of this member that is the protocol's own. Deliveries, disk completions, crashes and snapshots are everybody's.</summary>
    public abstract void AddActs(ExploredNode node, ExploredState state, List<Act> acts);

    /// <summary>Takes such a step.</summary>
    public abstract void Do(ExploredNode node, Act act, ExploredStep host);

    /// <summary>Whether the step is possible hangs on what others have done: no order in which it comes sooner shows the same.</summary>
    public virtual bool KeepsItsPlace(Act act) => false;

    /// <summary>What its receiver has, or has no use for at the moment, is not sent, and votes of a kind come together: then a step and one of the member to which it sends do not commute.</summary>
    public virtual bool SendsByReceiver => false;

    /// <summary>A message as its host lets it go, signed; null when it says nothing that counts here.</summary>
    public virtual ProtocolMessage? Sent(ExploredNode node, ProtocolMessage message) => message;

    /// <summary>What a core asks of the group that decides for its own, as a message to it; null: it is left out here.</summary>
    public virtual Verb? Question(in Payload question) => null;

    /// <summary>A message's print. Two that differ in nothing but what no receiver's future depends on share one.</summary>
    public virtual ulong PrintOf(ExploredNode sender, ProtocolMessage message, ReadOnlySpan<byte> bytes)
    {
        var print = new Fingerprint();
        print.Add(bytes);
        return print.Value;
    }

    /// <summary>Votes for one thing are of one kind: only how many there are counts, so their receiver is handed all that are on their way at once. 0: it comes alone.</summary>
    public virtual ulong KindOf(ProtocolMessage message) => 0;

    /// <summary>One of a kind has come, and the others with it.</summary>
    public virtual void Came(ExploredNode node, ProtocolMessage message, ExploredStep host) { }

    /// <summary>Its log, as far as its future depends on it.</summary>
    public virtual void AddLog(ref Fingerprint print, ExploredLog log) => log.AddTo(ref print);

    /// <summary>Everything of the core's state that its future depends on; members are called as <paramref name="names"/> says.</summary>
    public abstract void AddCore(ref Fingerprint print, ExploredNode node, ReadOnlySpan<byte> names);

    /// <summary>Nothing can come of the message any more at a member whose durable promise is this one.</summary>
    public abstract bool IsDead(ProtocolMessage message, in Promise durable);

    /// <summary>Nothing can come of it any more while its receiver lives. Asked when nobody can crash any more.</summary>
    public virtual bool IsPast(ProtocolMessage message, ReplicaId from, ExploredNode receiver) => false;

    /// <summary>Its receiver takes only the first of some that are the same, as long as it lives.</summary>
    public virtual bool CountsOnce(ProtocolMessage message) => false;

    public abstract History Begin();

    /// <summary>What is to be judged of a write that survives from now on, of what a step asked for, and of the step.</summary>
    public virtual void Survived(Writing write, List<Event> events) { }

    public virtual void See(ExploredNode node, in Verb verb, List<Event> events) { }

    public virtual void Stepped(ExploredNode? before, ExploredNode node, List<Event> events) { }

    /// <summary>The promises about all members, with everybody as the step leaves them. Throws <see cref="InvariantException"/>; returns the history behind the step.</summary>
    public abstract History Judge(History history, NodeStep step, ExploredNode[] members);

    public abstract string Say(ProtocolMessage message);

    /// <summary>A step of the protocol's own, for a trace.</summary>
    public abstract string Say(ExploredNode node, Act act);
}

using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Hosts;

/// <summary>Adds the global invariants of Totem to a node's environment.</summary>
internal interface ITotemEnvironment : ILogEnvironment
{
    TotemGlobalInvariants Invariants { get; }
}

/// <summary>Hosts a Totem core and reports its events to the global invariants.</summary>
internal sealed class TotemNode(ReplicaId id, ulong directory, TotemOptions options, ITotemEnvironment environment)
    : LogNode(id, directory, environment)
{
    private readonly SortedDictionary<long, ulong> _staged = [];
    private ulong _planned;

    public TotemCore Core { get; private set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (TotemCore)value;
    }

    protected override void CreateCore() => Core = new TotemCore(options);

    protected override void OnStarted()
    {
        _planned = 0;
        environment.Invariants.Started(Id, Delivered);
    }

    protected override void OnPersisted(in OutboxAction action, IReadOnlyList<Entry> entries)
    {
        bool stages = action.Persist == PersistKind.Stage;
        if (!stages && action.Persist != PersistKind.Append)
            return;
        if (stages && entries.Count == 0)
            _staged.Clear();
        for (int i = 0; i < entries.Count; i++)
        {
            long index = action.First + i;
            if (!stages || !_staged.TryGetValue(index - 1, out ulong before))
                Memory.Map.TryTermOf(index - 1, out before);
            if (stages)
                _staged[index] = action.Term;
            environment.Invariants.Appended(index, action.Term, before, entries[i].Kind, entries[i].Payload.Checksum);
        }
    }

    protected override void OnDelivers(long first, long last)
    {
        Planned();
        environment.Invariants.Committed(Core.State, first - 1);
    }

    private void Planned()
    {
        var s = Core.State;
        if (s.Epoch == 0 || s.Epoch == _planned)
            return;
        _planned = s.Epoch;
        environment.Invariants.Planned(Id, Core.Ring.State.Settled.Id, s.Plan!, s.Plan!.Best == Id ? s.Log : null);
    }

    protected override void OnDelivered(in EntryView entry) =>
        environment.Invariants.Delivered(Id, entry.Index, entry.Term, entry.Kind, entry.Checksum);

    protected override void OnInstalled(in SnapshotIdentity snapshot) => environment.Invariants.Installed(Id, snapshot);

    protected override void OnStepped()
    {
        Planned();
        Invariant.That(Core.State.Commit == Delivered, "StateMachineSafety", $"{Id}: commit {Core.State.Commit}, delivered {Delivered}");
    }

    public override string ToString()
    {
        var s = Core.State;
        var r = Core.Ring.State;
        return $"{Id}{(Up ? "" : " down")} {r.Phase}{(r.IsWithdrawn ? " aside" : "")} on {r.Settled.Id} [{r.Settled.Members}] epoch {s.Epoch} from {s.TermStart} next {s.NextIndex}{(s.Closed ? " closed" : "")}{(Core.IsOpen ? " open" : "")} log ({s.Log.BeginIndex},{s.Log.Last}:{s.Log.LastTerm}] durable {s.DurableIndex} commit {s.Commit} of {s.Decided} configuration {s.Latest.Index}:[{s.Configuration}] directory {Directory} mark {s.Mark.Count}"
            + $" words {s.LogReports.Count}{(s.LogReportSent ? " said" : "")} source {s.Source} ahead {s.Ahead.Count} staged {s.Staged?.Last} pending {Pending}; proposes [{r.Proposed}] without [{r.Failed}], marks {string.Join(",", r.Settled.Marks)}";
    }
}

using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>Hosts a ring without a durable log, and reports its deliveries to the invariants of extended virtual synchrony.</summary>
internal sealed class RingNode(ReplicaId id, ulong directory, TotemOptions options, RingSimulation simulation)
    : LogNode(id, directory, simulation)
{
    private AgreedCore _core = new(options);

    public RingState State => _core.Ring.State;

    public override IProtocolCore Protocol
    {
        get => _core;
        protected set => _core = (AgreedCore)value;
    }

    public override string ToString() =>
        $"{Id}{(Up ? "" : " down")} {State.Phase} on {State.Settled.Id} [{State.Settled.Members}] "
        + $"delivered {State.Settled.Delivered} of {State.Settled.High}; proposes [{State.Proposed}] without [{State.Failed}]";

    protected override void CreateCore() => _core = new AgreedCore(options);

    protected override void OnStarted() => simulation.Runs[(Id, Directory)] = Run;

    protected override void OnDelivered(in EntryView entry)
    {
        if (entry.Kind == EntryKind.Command)
        {
            simulation.Invariants.Delivered(Id, RingGlobalInvariants.NumberOf(entry.Payload));
            return;
        }
        var change = ClusterConfiguration.Decode(entry.Payload)!;
        var members = change.Members.Aggregate(default(MemberSet), (set, member) => set | member.Id);
        if (change.Outgoing.Length > 0)
        {
            simulation.Invariants.Transitional(Id, members);
            return;
        }
        ulong run = simulation.Runs[(members.Lowest, change.Members[0].Directory)];
        simulation.Invariants.Installed(Id, new RingId(members.Lowest, run, entry.Term), members);
    }
}

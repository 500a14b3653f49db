using Quorate.Primitives;
using Quorate.Simulation.Served;

namespace Quorate.Lessons.Applications;

/// <summary>Shows a simulated member, or one of its replicas. A crash cuts the member's power.</summary>
internal abstract class MemberParticipant(SimulatedCluster simulation, string name, SimMember member)
    : SimulatedParticipant(simulation, name)
{
    public override int Machine => member.Network.Number;
    public override bool IsUp => member.Alive;

    public SimMember Host => member;

    /// <summary>Gets the rows of the root partition, or null while the member does not serve them.</summary>
    public RowStore? RootRows => IsUp && member.Member is { Host: not null, Sessions.Serving: true } ? member.Space : null;

    /// <summary>Starts the member after a crash. At the beginning of a run, the setup has already started it.</summary>
    public override void Start()
    {
        if (!IsUp)
            World.Apply(member.Start);
    }

    public override void Crash() => World.Apply(member.LosePower);
}

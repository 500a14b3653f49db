using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Applications;

/// <summary>A participant that runs on a machine of a <see cref="SimulatedCluster"/>. Its hidden timer drives the simulation.</summary>
internal abstract class SimulatedParticipant(SimulatedCluster simulation, string name) : Participant(name)
{
    /// <summary>Gets the number of its machine in the simulated network.</summary>
    public abstract int Machine { get; }

    public override long NextWake => simulation.NextTick;
    public override (string Key, long Deadline) Timer => ("timer", Instant.Never);
    public override bool CanPropose => false;

    protected SimulatedCluster World => simulation;

    public override void Wake() => simulation.Tick();

    public sealed override MemberState Describe() => IsUp ? DescribeRunning() : new("down", Tone.Neutral, [], []);

    /// <summary>Reacts to what has happened in the simulation.</summary>
    public virtual void Continue() { }

    protected abstract MemberState DescribeRunning();

    protected void Report(string key, Tone tone, params object[] arguments) => simulation.Cluster.Report(key, tone, [Name, .. arguments]);
}

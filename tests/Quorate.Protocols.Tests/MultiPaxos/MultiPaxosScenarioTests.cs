namespace Quorate.Protocols.Tests.MultiPaxos;

/// <summary>Runs the schedules of paxos.md §15 and §16 that need only the protocol cores.</summary>
public class MultiPaxosScenarioTests
{
    internal static Transcripts Transcripts { get; } = new("MultiPaxos", MultiPaxosScript.Run);

    public static TheoryData<string> Names => Transcripts.Names;

    [Theory, MemberData(nameof(Names))]
    public void A_script_produces_its_recorded_transcript(string name) => Transcripts.AssertUnchanged(name);
}

namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Runs the schedules of pbft.md §14 and §17 that need only the protocol cores.</summary>
public class PbftScenarioTests
{
    internal static Transcripts Transcripts { get; } = new("Pbft", PbftScript.Run);

    public static TheoryData<string> Names => Transcripts.Names;

    [Theory, MemberData(nameof(Names))]
    public void A_script_produces_its_recorded_transcript(string name) => Transcripts.AssertUnchanged(name);
}

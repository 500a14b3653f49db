namespace Quorate.Protocols.Tests.Zab;

/// <summary>Runs the schedules of zab.md §1.12, §6 and §9 that need only the protocol cores.</summary>
public class ZabScenarioTests
{
    internal static Transcripts Transcripts { get; } = new("Zab", ZabScript.Run);

    public static TheoryData<string> Names => Transcripts.Names;

    [Theory, MemberData(nameof(Names))]
    public void A_script_produces_its_recorded_transcript(string name) => Transcripts.AssertUnchanged(name);
}

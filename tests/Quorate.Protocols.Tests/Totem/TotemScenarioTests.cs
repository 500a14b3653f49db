namespace Quorate.Protocols.Tests.Totem;

/// <summary>Runs the schedules of totem.md §12 and §17 that need only the protocol cores.</summary>
public class TotemScenarioTests
{
    internal static Transcripts Transcripts { get; } = new("Totem", TotemScript.Run);

    public static TheoryData<string> Names => Transcripts.Names;

    [Theory, MemberData(nameof(Names))]
    public void A_script_produces_its_recorded_transcript(string name) => Transcripts.AssertUnchanged(name);
}

namespace Quorate.Protocols.Tests.Raft;

/// <summary>Runs the schedules of raft.md §25 that need only the protocol cores.</summary>
public class RaftScenarioTests
{
    internal static Transcripts Transcripts { get; } = new("Raft", RaftScript.Run);

    public static TheoryData<string> Names => Transcripts.Names;

    [Theory, MemberData(nameof(Names))]
    public void A_script_produces_its_recorded_transcript(string name) => Transcripts.AssertUnchanged(name);
}

namespace Quorate.Client.Tests.Connected;

public sealed class LateWorkTests
{
    /// <summary>A caller whose call fails in a stopped session must find that session ended, or its next call fails there too.</summary>
    [Fact]
    public async Task Work_for_a_stopped_session_runs_only_after_the_session_has_ended()
    {
        await using var client = (ConnectedClient)QuorateClient.Create("127.0.0.1:" + Ports.Free());
        var hadEnded = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);

        client.Root.Deliver(session =>
        {
            session.Core.Close();
            session.Deliver(late => hadEnded.SetResult(late.HasEnded));
        });

        Assert.True(await hadEnded.Task);
    }
}

namespace Quorate.Release.Tests.Wire;

/// <summary>Runs the current client against the recorded responses of a member that lacks its newer reads.</summary>
public class OlderMemberTests
{
    [Fact, Trait("Tier", "Slow")]
    public async Task Newer_reads_ask_for_an_upgrade_and_the_session_continues()
    {
        await using var member = new RecordedMember(Recorded.PathOf("0.1.1", "wire/reads.txt"));
        await using var client = QuorateClient.Create(member.Address + ";operationTimeout=1min");

        Func<Task>[] newer =
        [
            () => client.GetList<int>("p").CountAsync(),
            () => client.GetList<int>("p").GetAllAsync(),
            () => client.GetCounterMap<int>("p").GetAsync(1),
            () => client.GetCounterMap<int>("p").CountAsync(),
            () => client.GetElection("p", "ada").GetCandidatesAsync(),
            () => client.GetWorkQueue<int>("p").ReadAllAsync().ToArrayAsync().AsTask(),
        ];
        await Assert
            .AllAsync(newer, async call => Assert.Matches("[Uu]pgrad", (await Assert.ThrowsAsync<InvalidOperationException>(call)).Message))
            .WaitAsync(Wait.Timeout);

        Assert.Equal(0, await client.GetCounter("p").GetAsync().WaitAsync(Wait.Timeout)); // The member accepts no second connection.
    }
}

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests transactions that reserve the same rows, under faults (transactions.md §6).</summary>
[Trait("Tier", "Slow")]
public class ContentionTests
{
    [Theory, InlineData("raft", 0), FullData("zab", 101), FullData("multi-paxos", 202), FullData("primary-backup", 303)]
    public void Every_client_commits_and_no_reservation_stays(string protocol, ulong firstSeed) => SeedRange.Run(firstSeed, 1, 40, seed =>
        {
            var simulation = new ContentionSimulation(protocol, seed);
            simulation.Run();
            Assert.True(simulation.Waits > 0, $"seed {seed}: no transaction waited for a reservation");
        });

    [Theory, InlineData("zab", 121), FullData("zab", 133), FullData("primary-backup", 339)]
    public void No_client_starves_behind_a_queue_that_never_empties(string protocol, ulong seed) =>
        new ContentionSimulation(protocol, seed).Run();

    [Fact]
    public void Clients_that_never_reserve_first_take_turns_too() => new ContentionSimulation("raft", 0) { ReservesFirst = false }.Run();

    /// <summary>With this seed, a partition changes its leader just after the last reservation was made.</summary>
    [Fact]
    public void A_leader_change_only_restarts_the_time_to_live_of_a_reservation() => new ContentionSimulation("raft", 9).Run();
}

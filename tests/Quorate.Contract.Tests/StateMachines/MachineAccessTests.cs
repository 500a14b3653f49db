using Quorate.TestKit.Application;

namespace Quorate.Contract.Tests.StateMachines;

/// <summary>docs/build/state-machines.md: the permissions that a copy needs.</summary>
public sealed class MachineAccessTests
{
    [Fact]
    public async Task Each_user_can_do_only_what_its_permissions_allow()
    {
        using var directory = new TemporaryDirectory();
        string users = Path.Join(directory.Path, "users");
        string secret = QuickSecret.Of("password");
        await File.WriteAllLinesAsync(
            users,
            [
                $"owner {secret} read=registers write=registers hold=registers",
                $"writer {secret} read=registers write=registers",
                $"reader {secret} read=registers",
                $"stranger {secret} read=other write=other hold=other",
            ]
        );
        await using var cluster = ContractCluster.Start(1, "users=" + users);
        await using QuorateClient owner = Connect("owner"),
            writer = Connect("writer"),
            reader = Connect("reader"),
            stranger = Connect("stranger");

        await using var readOnly = await reader.OpenAsync();
        await WriteWithoutHoldAsync(writer, owner);

        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => readOnly.ExecuteAsync(new Swap(0, 8)));
        await Wait.UntilAsync(async () => (await reader.InfoAsync()).Copies is []);
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => reader.DeleteStateMachineAsync(Registers.Name));
        Assert.Equal(new Register(7, 1), await readOnly.QueryAsync(static state => state[0]));
        await Assert.ThrowsAsync<QuorateNotAllowedException>(stranger.OpenAsync);
        await Assert.ThrowsAsync<QuorateNotAllowedException>(stranger.InfoAsync);
        Assert.Empty(await stranger.ListStateMachinesAsync().ToListAsync());

        QuorateClient Connect(string user) => cluster.Connect(options => (options.User, options.Password) = (user, "password"));
    }

    /// <summary>The copy reports that it cannot store snapshots, until another copy does that.</summary>
    private static async Task WriteWithoutHoldAsync(QuorateClient writer, QuorateClient owner)
    {
        await using var limited = await writer.OpenAsync();
        await limited.ExecuteAsync(new Swap(0, 7));
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => limited.CheckpointAsync());
        await Wait.UntilAsync(async () => (await writer.InfoAsync()).Copies is [{ Problem: { } problem }] && problem.Contains("hold"));

        await using var complete = await owner.OpenAsync();
        await complete.CheckpointAsync();
        await owner.UntilCopiesAgreeAsync(2);
    }
}

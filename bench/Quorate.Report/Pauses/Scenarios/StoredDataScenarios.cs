using Quorate.ZooKeeper;

namespace Quorate.Report.Pauses;

/// <summary>Small requests whose cost depends on the data that is already stored.</summary>
internal static class StoredDataScenarios
{
    private const int AllPermissions = 31;

    public static Scenario DeleteLarge(int znodes, int kibibytes) =>
        new("delete-large", $"a multi deletes {znodes:N0} znodes of {kibibytes:N0} KiB each", async trial =>
        {
            var session = await trial.Clients.ZooKeeperAsync(await trial.FollowerAsync());
            string[] paths = [.. Enumerable.Range(0, znodes).Select(static i => $"/large{i}")];
            byte[] data = new byte[kibibytes * 1024];
            foreach (string path in paths)
                await session.CallAsync(ZooKeeperOperation.Create(path, data: data));
            await trial.MeasureAsync(() => session.MultiAsync(paths.Select(ZooKeeperOperation.Delete)));
        });

    public static Scenario BackUpLists(int lists) => new("backup-acls", $"a backup of {lists:N0} znodes with distinct ACLs", async trial =>
        {
            var server = await trial.FollowerAsync();
            var session = await trial.Clients.ZooKeeperAsync(server);
            await session.CallAsync(ZooKeeperOperation.Create("/lists"));
            foreach (int[] some in Enumerable.Range(0, lists).Chunk(2000))
                await session.MultiAsync(some.Select(static i => ZooKeeperOperation.Create($"/lists/{i}", AclOf(i))));
            await using var client = QuorateClient.Create($"{server}");
            await trial.MeasureAsync(() => client.BackupAsync(Stream.Null, cancellationToken: trial.Cancelled));
        }) { Peer = null };

    private static WireAcl[] AclOf(int user) => [new(AllPermissions, "digest", $"user{user}:{new string('x', 28)}")];
}

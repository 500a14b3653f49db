namespace Quorate.Report.Pauses;

/// <summary>An expensive request or a mass event. To add one, write a method that takes a <see cref="Trial"/>, and list it here.</summary>
/// <param name="Name">The name for <c>--scenarios</c>.</param>
/// <param name="Title">The description on the page.</param>
/// <param name="RunAsync">Runs the scenario on Quorate, and on ZooKeeper if that is its peer.</param>
internal sealed record Scenario(string Name, string Title, Func<Trial, Task> RunAsync)
{
    /// <summary>Gets the other system that has the same feature, or null.</summary>
    public string? Peer { get; init; } = PauseSystem.ZooKeeperName;

    public Func<Trial, Task>? OnEtcd { get; init; }

    /// <summary>Gets the heap limit of the members, or null for the default.</summary>
    public int? HeapMiB { get; init; }

    /// <summary>Gets a smaller variant, with whose CPU time the page compares that of this one.</summary>
    public Scenario? Smaller { get; init; }

    public static string[] Names => [.. All(isSmoke: true).Select(static scenario => scenario.Name)];

    /// <summary>Returns the scenarios. Those that kill a server come last, because a peer then needs another warm-up.</summary>
    public static Scenario[] All(bool isSmoke)
    {
        int Size(int full) => isSmoke ? Math.Max(full / 100, 3) : full;
        return
        [
            AclScenarios.Create(entries: Size(10_000)),
            AclScenarios.MultiCreate(entries: Size(10_000), creates: 3),
            AclScenarios.MultiRead(entries: Size(1000), parts: Size(50_000)),
            AclScenarios.MultiReadWithIdentities(entries: Size(1000), identities: Size(998), parts: Size(200)),
            AclScenarios.Checks(entries: Size(1000), parts: Size(50_000)),
            AclScenarios.ChecksWithIdentities(entries: Size(1000), identities: Size(998), parts: Size(200)),
            WatchScenarios.DeepPath(levels: Size(4000), writes: Size(125)),
            WatchScenarios.MapBatch(watchers: Size(1000), entries: Size(5000)),
            WatchScenarios.Subtree(watchers: Size(1000), znodes: Size(5000), heapMiB: 384),
            StoredDataScenarios.DeleteLarge(znodes: Size(3000), kibibytes: 100),
            StoredDataScenarios.BackUpLists(lists: Size(200_000)),
            SessionScenarios.Close(ephemerals: Size(500_000)),
            SessionScenarios.ExpireEphemerals(sessions: Size(1000), ephemerals: Size(300)),
            SessionScenarios.ExpireLocks(clients: Size(1000), locks: Size(100)),
            SharedWatches.Failover(sessions: Size(1500), znodes: Size(1000)),
            KeyFollows.Resume(follows: Size(10_000)) with
            {
                Smaller = KeyFollows.Resume(follows: Size(1000)),
            },
        ];
    }
}

namespace Quorate.Report.Pauses;

/// <summary>One .NET client that follows many single keys of a busy map, and resumes them after its member has failed.</summary>
internal sealed class KeyFollows(Trial trial, int follows)
{
    private const int OtherKeysPerFollow = 10,
        BatchEntries = 1000,
        LastValue = 3;

    /// <summary>The value that each follow has received last.</summary>
    private readonly int[] _seen = new int[follows];
    private Task[] _following = [];

    public static Scenario Resume(int follows) =>
        new(
            "resume-follows",
            $"a client of a killed leader resumes {follows:N0} key follows, after {OtherKeysPerFollow * follows:N0} other keys changed",
            trial => new KeyFollows(trial, follows).RunAsync()
        )
        {
            Peer = null,
        };

    private async Task RunAsync()
    {
        int member = await trial.LeaderAsync();
        await using var follower = Connect(trial.ServerOf(member)); // it learns the other addresses from this member
        await using var writer = Connect(trial.ServerOf(member + 1));
        QuorateMap<int, int> followed = follower.GetMap<int, int>("followed"),
            written = writer.GetMap<int, int>("followed");
        await SetAsync(written, 0, follows, value: 1);
        _following = [.. Enumerable.Range(0, follows).Select(key => FollowAsync(followed, key))];
        await UntilSeenAsync(.., value: 1);
        await SetAsync(written, follows, OtherKeysPerFollow * follows, value: 1);

        await trial.MeasureKillAsync(member, async () =>
        {
            await followed.GetAsync(0, trial.Cancelled);
            await SetAsync(written, follows - 1, 1, value: 2);
            await UntilSeenAsync(^1.., value: 2);
        });
        await SetAsync(written, 0, follows, value: LastValue);
        await Task.WhenAll(_following);
    }

    private static QuorateClient Connect(Address member) =>
        QuorateClient.Create(
            new QuorateClientOptions
            {
                ConnectionString = $"{member}",
                SessionTimeout = TimeSpan.FromSeconds(40),
                OperationTimeout = TimeSpan.FromMinutes(2),
            }
        );

    private async Task SetAsync(QuorateMap<int, int> map, int first, int count, int value)
    {
        foreach (int[] keys in Enumerable.Range(first, count).Chunk(BatchEntries))
            await map.SetManyAsync(keys.Select(key => KeyValuePair.Create(key, value)), trial.Cancelled);
    }

    private async Task FollowAsync(QuorateMap<int, int> map, int key)
    {
        await foreach (var entry in map.FollowAsync(key, trial.Cancelled))
            if ((_seen[key] = entry?.Value ?? 0) == LastValue)
                return;
        throw new InvalidDataException($"the follow of key {key} has ended early");
    }

    private Task UntilSeenAsync(Range keys, int value) =>
        trial.UntilAsync(async () =>
        {
            await Task.WhenAll(_following.Where(static follow => follow.IsFaulted));
            return !_seen.AsSpan(keys).ContainsAnyExcept(value);
        });
}

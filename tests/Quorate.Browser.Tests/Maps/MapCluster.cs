namespace Quorate.Browser.Tests.Maps;

/// <summary>Provides the member and the client that the tests of one class share. Each test uses its own names.</summary>
public sealed class MapCluster : IAsyncLifetime
{
    public MapCluster() => Client = QuorateClient.Create(Members.Servers);

    internal TestCluster Members { get; } = new(1);

    internal QuorateClient Client { get; }

    public Task InitializeAsync() => Members.StartAsync();

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        Members.Dispose();
    }

    internal Task<ConsoleTab> OpenAsync(string query) => ConsoleTab.OpenAsync($"{Members.Url()}#/maps?{query}");

    internal Task GoAsync(ConsoleTab tab, string query) => tab.Page.GotoAsync($"{Members.Url()}#/maps?{query}");

    internal static async Task FillAsync(QuorateGroup group, string name, IEnumerable<string> keys)
    {
        foreach (string[] batch in keys.Chunk(200))
            await Task.WhenAll(batch.Select(key => group.GetMap<string, int>(name).SetAsync(key, 1)));
    }
}

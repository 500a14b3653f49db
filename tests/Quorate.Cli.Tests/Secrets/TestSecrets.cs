namespace Quorate.Cli.Tests.Secrets;

/// <summary>The secrets of these tests. They are shared, because each derivation takes time.</summary>
internal static class TestSecrets
{
    public const string Own = "the secret of the cluster in these tests";
    public const string Other = "the secret of another cluster in these tests";

    public static ChildOptions InEnvironment { get; } = new() { Environment = [("QUORATE_SECRET", Own + "\n")] };

    public static string KeyOf(string secret) => new QuorateOptions { Secret = secret }.GetClientKey();

    public static ProcessResult Run(params string[] arguments) =>
        ChildProcess.Run([TestedCommand.Path, .. arguments], options: InEnvironment);

    /// <summary>Waits until a client that does not get connected reports a reason.</summary>
    public static async Task AssertRefusedAsync(string connectionString, string reason)
    {
        await using var client = (Client.ConnectedClient)QuorateClient.Create(connectionString);
        var connecting = client.ConnectAsync();
        await Wait.UntilAsync(
            () => connecting.IsCompletedSuccessfully || client.ConnectionError.Contains(reason),
            details: () => client.ConnectionError
        );
        Assert.False(connecting.IsCompletedSuccessfully);
    }
}

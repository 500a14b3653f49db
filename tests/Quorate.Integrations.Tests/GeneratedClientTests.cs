namespace Quorate.Integrations.Tests;

public sealed class GeneratedClientTests
{
    [NeedsFact(Needs.Npm)]
    public async Task A_client_that_is_generated_from_the_description_works_leads_and_subscribes()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        using var folder = new TemporaryDirectory();
        using var http = cluster[0].CreateHttpClient();
        foreach (string file in Directory.GetFiles(Checkout.PathOf("tests/Quorate.Integrations.Tests/GeneratedClient")))
            File.Copy(file, folder.PathOf(Path.GetFileName(file)));
        await File.WriteAllTextAsync(folder.PathOf("openapi.json"), await http.GetStringAsync("/api/openapi.json"));
        string Run(string command) =>
            ChildProcess.Run(["sh", "-c", command], 180, new() { WorkingDirectory = folder.Path }).AssertSuccess();

        Run("npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier");
        Run("node_modules/.bin/openapi-typescript openapi.json --output api.d.ts");
        Run("node_modules/.bin/tsc --strict --skipLibCheck --target es2022 --module nodenext worker.ts");

        Assert.Equal(
            ["""{"to":"ada"} 1 60 0""", "node", """{"missed":0,"value":[1,2]}""", "true 0", ""],
            Run($"node worker.js http://{cluster[0].HttpAddress}").Split('\n')
        );
    }
}

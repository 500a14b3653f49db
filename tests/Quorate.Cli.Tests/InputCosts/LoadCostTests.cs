using System.Text;
using Quorate.Cli.Export;
using Quorate.Cli.Tests.Export;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.InputCosts;

/// <summary>Searches for files whose load is not linear. It counts the allocations of the whole process, so it runs alone.</summary>
[Trait("Tier", "Slow"), Collection(nameof(LoadCostTests)), CollectionDefinition(nameof(LoadCostTests), DisableParallelization = true)]
public sealed class LoadCostTests(ITestOutputHelper output)
{
    private const int Items = 500;
    private const int MaxPerByte = 2_000;

    /// <summary>Merges each file into the data of an earlier one, which has other items. A # stands for the number of an item.</summary>
    [Theory]
    [InlineData("settings", "{", "\"Key#\":1,", "}")]
    [InlineData("settings", "{\"Section\":{", "\"Key#\":1,", "}}")]
    [InlineData("settings", "{\"Section\":{", "\"#\":{\"Name\":\"a\",\"List\":[1]},", "}}")]
    [InlineData("default", Exports.GroupHeader + "\n" + Exports.Map + "\n", "{\"key\":\"k#\",\"value\":1}\n", Exports.End)]
    [InlineData("default", Exports.GroupHeader + "\n", "{\"kind\":\"counter\",\"name\":\"c#\"}\n{\"value\":1}\n", Exports.End)]
    [InlineData("/app", Exports.TreeHeader + "\n{\"path\":\"/app\"}\n", "{\"path\":\"/app/n#\",\"value\":1}\n", Exports.End)]
    [InlineData("/app", Exports.TreeHeader + "\n{\"path\":\"/app\"}\n", "{\"path\":\"/app/#\"}\n{\"path\":\"/app/#/a\"}\n", Exports.End)]
    public async Task The_cost_of_a_load_is_proportional_to_the_size_of_its_file(string destination, string start, string item, string end)
    {
        var (single, fourfold) = (await MeasureAsync(Items), await MeasureAsync(4 * Items));
        output.WriteLine($"{fourfold}");
        Cost.AssertLinear(single, fourfold, MaxPerByte);

        async Task<Cost> MeasureAsync(int count)
        {
            await using var cluster = await EmbeddedCluster.StartAsync();
            await using var client = QuorateClient.Create(cluster.ConnectionString);
            await LoadAsync(client, destination, FileOf(count, count));
            string file = FileOf(0, count);
            long before = GC.GetTotalAllocatedBytes(precise: true);
            await LoadAsync(client, destination, file);
            return new(file.Length, GC.GetTotalAllocatedBytes(precise: true) - before);
        }

        string FileOf(int first, int count)
        {
            int[] numbers = [.. Enumerable.Range(10_000 + first, count)];
            new Random(first).Shuffle(numbers);
            return start + string.Concat(numbers.Select(number => item.Replace("#", $"{number}"))) + end;
        }
    }

    private static async Task LoadAsync(QuorateClient client, string destination, string text)
    {
        using var file = new MemoryStream(Encoding.UTF8.GetBytes(text));
        if (destination != "settings")
        {
            await client.LoadAsync(file, destination, ExistingData.Merge);
            return;
        }
        var load = new SettingsLoad(client.GetMap<string, byte[]>(destination), client, file, ExistingData.Merge);
        await load.CheckAsync();
        await load.WriteAsync();
    }
}

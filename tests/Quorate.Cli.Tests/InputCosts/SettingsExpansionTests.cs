using System.Text;
using Microsoft.Extensions.Configuration;
using Quorate.Cli.Export;
using Quorate.Client;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.InputCosts;

/// <summary>Searches for small JSON values that become large when each of their settings gets its full name.</summary>
public sealed class SettingsExpansionTests(ITestOutputHelper output)
{
    private const long MaxAllocated = 128 << 20;

    [Theory, Trait("Tier", "Slow"), InlineData("map"), InlineData("file"), InlineData("load")]
    public async Task No_value_of_a_few_hundred_kilobytes_exhausts_the_memory(string reader)
    {
        await using var client = QuorateInMemory.Start();
        var costs = new List<(int Seed, Cost Cost)>();
        for (int seed = 0; seed < (int)Amounts.Seeds(24, 1_000); seed++)
        {
            var entries = Generate(new Random(seed));
            byte[] file = Encoding.UTF8.GetBytes($"{{{string.Join(',', entries.Select(static e => $"\"{e.Key}\":{e.Json}"))}}}");
            var stored = entries.ConvertAll(static e => KeyValuePair.Create(e.Key, Encoding.UTF8.GetBytes(e.Json)));
            var load = new SettingsLoad(client.GetMap<string, byte[]>("settings"), client, new MemoryStream(file), default);
            var checking = Task.CompletedTask;
            Action read = reader switch
            {
                "map" => () => _ = new StoredSettings(stored),
                "file" => () =>
                    Assert.True(Xunit.Record.Exception(() => JsonSettings.Read(file, "f")) is null or QuorateConfigurationException),
                _ => () => checking = load.CheckAsync(), // reads the file before its first await
            };
            costs.Add((seed, Cost.Of(file.Length, read)));
            Assert.True(await Xunit.Record.ExceptionAsync(() => checking) is null or Commands.CommandException);
            Assert.True(costs[^1].Cost.Allocated < MaxAllocated, $"{costs[^1]}");
        }
        output.WriteLine($"{costs.MaxBy(static run => run.Cost.Allocated)}");
    }

    [Fact]
    public void A_long_list_of_ordinary_settings_is_expanded()
    {
        byte[] list = Encoding.UTF8.GetBytes($"[{string.Join(',', Enumerable.Range(100_000, 140_000))}]");

        Assert.Equal("239999", new StoredSettings([new("Billing:BlockedAccounts", list)]).Values["billing:blockedaccounts:139999"]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Reading_every_section_does_not_visit_all_settings_for_each(bool isTrial)
    {
        var values = new CountingDictionary();
        var random = new Random(1);
        while (values.Count < 300)
            values[string.Join(':', random.GetItems(["a", "A", "a-", "ab", "", "é", "2", "10"], random.Next(1, 5)))] = "value";
        var expected = new ConfigurationBuilder().AddInMemoryCollection([.. values]).Build();
        var map = new FixedSettings(isTrial ? [] : values);
        var actual = new ConfigurationBuilder().Add(map).Build();
        List<string> keys = [];
        values.Enumerations = 0;

        if (isTrial)
            SettingsTrial.Run(map, values, () => keys = KeysOf(actual));
        else
            keys = KeysOf(actual);

        Assert.InRange(values.Enumerations, 0, 2);
        Assert.Equal(KeysOf(expected), keys, StringComparer.OrdinalIgnoreCase);
        actual["a:added"] = "value";
        Assert.Contains("added", actual.GetSection("a").GetChildren().Select(static child => child.Key));

        static List<string> KeysOf(IConfiguration configuration) => [.. configuration.AsEnumerable().Select(static pair => pair.Key)];
    }

    /// <summary>Spreads up to 12,000 characters of names over the keys and the levels, and 12,000 items over the entries.</summary>
    private static List<(string Key, string Json)> Generate(Random random)
    {
        const int Size = 12_000;
        int entries = random.GetItems([1, 1, 8], 1)[0];
        int levels = random.GetItems([1, 2, 40], 1)[0];
        string name = random.GetString(random.Next(3) == 0 ? "a:" : "ab", (Size >> random.Next(6)) / levels);
        string item = random.GetItems(["0", "{}", "[]", "\"\"", "null", "[0]"], 1)[0];
        var numbers = Enumerable.Range(0, Size / entries);
        string json =
            random.Next(2) == 0
                ? $"[{string.Join(',', numbers.Select(_ => item))}]"
                : $"{{{string.Join(',', numbers.Select(i => $"\"{i}\":{item}"))}}}";
        for (int level = 1; level < levels; level++)
            json = $"{{\"{name}\":{json}}}";
        return [.. Enumerable.Range(0, entries).Select(i => (name + i, json))];
    }

    private sealed class FixedSettings : MapSettings
    {
        public FixedSettings(Dictionary<string, string?> values)
            : base("settings") => Data = values;
    }

    private sealed class CountingDictionary()
        : Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase),
            IEnumerable<KeyValuePair<string, string?>>
    {
        public int Enumerations { get; set; }

        IEnumerator<KeyValuePair<string, string?>> IEnumerable<KeyValuePair<string, string?>>.GetEnumerator()
        {
            Enumerations++;
            return GetEnumerator();
        }
    }
}

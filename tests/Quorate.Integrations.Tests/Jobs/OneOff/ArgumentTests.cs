using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quorate.Integrations.Tests.Jobs.OneOff;

public sealed class ArgumentTests : JobHost
{
    private readonly ConcurrentQueue<object> _received = new();

    [Flags]
    private enum Days
    {
        Monday = 1,
        Friday = 2,
    }

    private enum Before
    {
        Free,
        Pro,
    }

    private enum After
    {
        Trial,
        Free,
        Pro,
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_job_with_a_renamed_argument_waits_until_the_name_is_restored(bool isOfEarlierRelease)
    {
        string id = await Jobs.EnqueueAsync(new Refund("a", 25));
        if (isOfEarlierRelease)
            await RemoveShapeAsync(id);
        var renamed = await StartWorkerAsync<RenamedRefund>();
        await Wait.UntilAsync(async () => await Jobs.GetStatusAsync(id) is { State: QuorateJobState.Delayed });

        Clock.Advance(TimeSpan.FromDays(2));
        await Wait.UntilAsync(async () => (await Jobs.GetStatusAsync(id))!.DueAt > Clock.GetUtcNow());

        Assert.Matches("amount is stored, but unknown.*JsonPropertyName.*total is required", (await Jobs.GetStatusAsync(id))!.LastError);
        Assert.Equal(HealthStatus.Degraded, await HealthOfAsync(renamed));
        await renamed.StopAsync();
        await StartWorkerAsync<CorrectedRefund>(QuorateStrictLevel.V0_5);
        Clock.Advance(TimeSpan.FromMinutes(5));
        await Wait.UntilAsync(() => !_received.IsEmpty);
        Assert.Equal(new CorrectedRefund(25), Assert.Single(_received));
    }

    [Fact]
    public async Task A_private_field_is_refused_at_the_strict_level_and_otherwise_reported()
    {
        var ship = new Ship(new(Guid.NewGuid()));
        var strict = (await StartWorkerAsync<Ship>(QuorateStrictLevel.V0_5)).Services.GetRequiredService<QuorateJobs>();
        var lenient = (await StartWorkerAsync<Refund>()).Services.GetRequiredService<QuorateJobs>();

        Assert.Contains(
            "Order._value is not stored",
            (await Assert.ThrowsAsync<QuorateStrictException>(() => strict.EnqueueAsync(ship))).Message
        );
        string id = await lenient.EnqueueAsync(ship);

        await Wait.UntilAsync(async () =>
            Log.Contains("lose data when they are stored") && await Jobs.GetStatusAsync(id) is { State: QuorateJobState.Delayed }
        );
        Assert.Empty(_received);
    }

    [Theory, InlineData("default"), InlineData("web"), InlineData("references"), InlineData("omitted")]
    public async Task Ordinary_arguments_run_at_the_strict_level_without_a_report(string style)
    {
        var host = await StartWorkerAsync<Ordinary>(
            QuorateStrictLevel.V0_5,
            style switch
            {
                "web" => new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } },
                "references" => new() { ReferenceHandler = ReferenceHandler.Preserve },
                "omitted" => new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
                _ => null,
            }
        );

        await host.Services.GetRequiredService<QuorateJobs>().EnqueueAsync(new Ordinary { Transient = 7 });

        await Wait.UntilAsync(() => !_received.IsEmpty || Log.Contains("arguments"));
        Assert.DoesNotContain(Log.GetSnapshot(), static line => line.Level >= LogLevel.Warning);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_inserted_enum_value_matters_only_if_numbers_are_stored(bool storesNames)
    {
        JsonSerializerOptions? json = storesNames ? new() { Converters = { new JsonStringEnumConverter() } } : null;
        var jobs = (await StartWorkerAsync<NewPlans>(QuorateStrictLevel.V0_5, json)).Services.GetRequiredService<QuorateJobs>();

        await jobs.EnqueueAsync(new OldPlans([Before.Free, Before.Pro]));

        await Wait.UntilAsync(() => storesNames ? !_received.IsEmpty : Log.Contains("plans[]=1 was enqueued as Pro, but is now Free"));
        Assert.Equal(storesNames, !_received.IsEmpty);
    }

    /// <summary>The items are compared with their copies one by one, so a search through all copies would not end in time.</summary>
    [Fact, Trait("Tier", "Slow")]
    public async Task A_large_unordered_collection_is_checked_without_comparing_all_pairs()
    {
        var jobs = (await StartWorkerAsync<Counts>(QuorateStrictLevel.V0_5)).Services.GetRequiredService<QuorateJobs>();
        var keys = Enumerable.Range(0, 20_000).ToList();
        var counts = new Counts(new(keys.ToDictionary(static i => $"{i}")), [.. keys.Select(static i => new Card { Digits = i })]);

        await Task.Run(() => jobs.EnqueueAsync(counts, TimeSpan.FromHours(1))).WaitAsync(Wait.Timeout);
    }

    private Task<IHost> StartWorkerAsync<T>(QuorateStrictLevel level = default, JsonSerializerOptions? json = null)
        where T : IQuorateJobArguments =>
        StartHostAsync(builder =>
            builder
                .Services.AddSingleton(_received)
                .AddQuorateJob<Receiver<T>, T>()
                .ConfigureAll<QuorateClientOptions>(o => (o.Strict, o.Json) = (level, json ?? o.Json))
        );

    private async Task RemoveShapeAsync(string id)
    {
        var tickets = Client.GetMap<string, JsonObject>("jobs:tickets");
        var ticket = (await tickets.GetAsync(id))!.Value;
        Assert.True(ticket.Remove("shape"));
        await tickets.SetAsync(id, ticket);
    }

    [QuorateJobName("Refund")]
    private sealed record Refund(string Note, decimal Amount) : IQuorateJobArguments;

    [QuorateJobName("Refund")]
    private sealed record RenamedRefund(string Note, decimal Total) : IQuorateJobArguments;

    [QuorateJobName("Refund")]
    private sealed record CorrectedRefund([property: JsonPropertyName("Amount")] decimal Total, int Added = 0) : IQuorateJobArguments
    {
        [JsonIgnore]
        public string Note { get; init; } = "";
    }

    [QuorateJobName("Plans")]
    private sealed record OldPlans(Before[] Plans) : IQuorateJobArguments;

    [QuorateJobName("Plans")]
    private sealed record NewPlans(After[] Plans) : IQuorateJobArguments;

    private readonly struct Id(Guid value)
    {
        private readonly Guid _value = value;

        public override string ToString() => $"{_value}";
    }

    private sealed record Counts(ConcurrentDictionary<string, int> ByName, ImmutableHashSet<Card> Cards) : IQuorateJobArguments;

    private sealed record Ship(Id Order) : IQuorateJobArguments;

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind"), JsonDerivedType(typeof(Card), "card"), JsonDerivedType(typeof(Cash), "cash")]
    private abstract class Payment;

    private sealed class Card : Payment
    {
        public int Digits { get; set; }
    }

    private sealed class Cash : Payment
    {
        public decimal Change { get; set; }
    }

    private sealed class Ordinary : IQuorateJobArguments
    {
        private string? _label;

        public int Zero { get; init; }
        public Days Days { get; init; } = Days.Monday | Days.Friday;
        public DateTimeOffset? At { get; init; } = Start;
        public Uri Link { get; init; } = new("https://example.org/a");
        public byte[] Bytes { get; init; } = [1, 2];
        public (int Count, string Name) Pair { get; init; } = (1, "a");
        public IEnumerable<int> Lazy { get; init; } = Enumerable.Range(0, 3);
        public ImmutableArray<string> Names { get; init; } = ["a"];
        public IDictionary<Before, Payment> Sorted { get; init; } = new SortedDictionary<Before, Payment> { [Before.Pro] = new Cash() };
        public ConcurrentDictionary<string, int> Counts { get; init; } = new(Enumerable.Range(0, 99).ToDictionary(static i => $"{i}"));
        public List<Payment> Payments { get; } = [new Card(), new Cash()];
        public JsonElement Raw { get; init; } = JsonElement.Parse("""{"a":[1]}""");
        public JsonNode Node { get; init; } = JsonValue.Create(3);
        public string Label => _label ??= $"{Days}";
        public Guid Random => Zero == 0 ? Guid.NewGuid() : Guid.Empty;

        [JsonIgnore]
        public int Transient { get; init; }
    }

    private sealed class Receiver<T>(ConcurrentQueue<object> received) : IQuorateJob<T>
        where T : IQuorateJobArguments
    {
        public Task RunAsync(T arguments, QuorateJobContext context, CancellationToken cancellationToken)
        {
            received.Enqueue(arguments);
            return Task.CompletedTask;
        }
    }
}

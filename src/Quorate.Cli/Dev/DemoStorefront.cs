using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Quorate.Cli.Dev;

/// <summary>The demo's web servers, which update a fixed set of orders at a rate that they read from the map of settings.</summary>
internal sealed class DemoStorefront(DemoClients clients, QuorateOptions cluster)
{
    public const int Orders = 300;
    public const int DefaultRate = 10;
    public const int MaxRate = 200;
    private const int WebServers = 2;
    private const int Partitions = 8;
    private const int WaveSeconds = 90;
    private const double StepSeconds = 0.25;
    private const string Group = "shop";
    private const string RateKey = "orders-per-second";
    private static readonly string[] s_states = ["placed", "paid", "packed", "shipped", "delivered"];
    private static readonly Dictionary<string, string> s_settings = new()
    {
        [RateKey] = $"{DefaultRate}",
        ["banner"] = "\"Free shipping on orders over $50\"",
        ["currency"] = "\"USD\"",
        ["features"] = """{"giftCards":true,"newCheckout":false,"reviews":true}""",
        ["shipping"] = """{"carriers":["post","courier"],"freeFrom":50,"maxWeightKg":30}""",
    };

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private volatile int _rate = DefaultRate;
    private volatile bool _hasOrders;
    private bool _hasSettings;

    private bool SupportsGroups => cluster.Protocol is not ("totem" or "pbft");

    /// <summary>Starts the activities. The task completes after the first attempt to write the sample data.</summary>
    public Task StartAsync()
    {
        if (!SupportsGroups)
            DevLog.Line(-1, $"demo: {cluster.Protocol} has no partition groups, so all data is in the default group");
        foreach (string name in Enumerable.Range(1, WebServers).Select(static i => $"web-{i}"))
        {
            var client = clients.Connect(name);
            clients.Repeat($"{name} (orders)", StepSeconds, cancelled => _hasOrders ? ServeAsync(client, cancelled) : Task.CompletedTask);
        }
        var office = clients.Connect("back-office");
        return Task.WhenAll(
            clients.Repeat("back-office (settings)", 1, cancelled => ReadSettingsAsync(office, cancelled)),
            clients.Repeat("back-office (orders)", 5, cancelled => EnsureOrdersAsync(office, cancelled))
        );
    }

    /// <summary>Interprets the setting for the rate, which the user may have deleted or replaced with any bytes.</summary>
    public static int RateOf(ReadOnlySpan<byte> setting) =>
        long.TryParse(setting, CultureInfo.InvariantCulture, out long rate) ? (int)Math.Clamp(rate, 0, MaxRate) : DefaultRate;

    private async Task ReadSettingsAsync(QuorateClient client, CancellationToken cancelled)
    {
        var settings = client.GetMap<string, byte[]>("settings");
        if (!_hasSettings)
        {
            if (await settings.History.GetStatusAsync(cancelled) is null)
                await settings.History.EnableAsync(null, cancelled);
            foreach (var (key, value) in s_settings)
                await settings.TryAddAsync(key, Encoding.UTF8.GetBytes(value), cancelled);
        }
        _hasSettings = true;
        _rate = RateOf(await settings.GetValueOrDefaultAsync(RateKey, cancelled));
    }

    private async Task EnsureOrdersAsync(QuorateClient client, CancellationToken cancelled)
    {
        if (SupportsGroups && !(await client.Groups.ListAsync(cancelled)).Any(static group => group.Name == Group))
        {
            _hasOrders = false;
            await client.Groups.CreateAsync(
                Group,
                new()
                {
                    Partitions = Partitions,
                    PartitionBy = QuoratePartitionBy.Key,
                    Storage = cluster.Storage,
                },
                cancelled
            );
        }
        if (_hasOrders)
            return;
        var orders = Enumerable.Range(0, Orders).Select(static number => KeyValuePair.Create(KeyOf(number), NewOrder(number)));
        await OrdersOf(client).SetManyAsync(orders, cancelled);
        _hasOrders = true;
    }

    private Task ServeAsync(QuorateClient client, CancellationToken cancelled)
    {
        double wave = 1 + (0.5 * Math.Sin(Math.Tau * _clock.Elapsed.TotalSeconds / WaveSeconds));
        int count = (int)((_rate * wave * StepSeconds / WebServers) + Random.Shared.NextDouble());
        var orders = OrdersOf(client);
        return Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(async _ =>
                {
                    int number = Random.Shared.Next(Orders);
                    if (await orders.ContainsKeyAsync(KeyOf(number), cancelled))
                        await orders.SetAsync(KeyOf(number), NewOrder(number), cancelled);
                    else
                        await orders.TryAddAsync(KeyOf(number), NewOrder(number) with { Status = s_states[0] }, cancelled);
                    await client.GetCounter("order-updates").IncrementAsync(cancelled);
                })
        );
    }

    private QuorateMap<string, Order> OrdersOf(QuorateClient client) =>
        (SupportsGroups ? client.GetGroup(Group) : client).GetMap<string, Order>("orders");

    private static string KeyOf(int number) => $"order-{10_001 + number}";

    private static Order NewOrder(int number)
    {
        int items = 1 + (number % 7);
        return new Order(s_states[Random.Shared.Next(s_states.Length)], $"customer{number + 1}@example.com", items, items * 12.95m);
    }

    internal sealed record Order(string Status, string Customer, int Items, decimal Total);
}

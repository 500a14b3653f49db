// Prints the writes per second of byte arrays and of objects, each of about 100 bytes, for bench/against-release.
// With "reads", it prints the linearizable reads per second of byte arrays instead.
//   TypedLoad SERVERS SECONDS [reads]
using System.Diagnostics;
using System.Globalization;
using Quorate;

const int Clients = 30,
    Callers = 16;
var duration = TimeSpan.FromSeconds(double.Parse(args[1], CultureInfo.InvariantCulture));
QuorateClient[] clients = [.. Enumerable.Range(0, Clients).Select(_ => QuorateClient.Create(args[0]))];
var order = new Order(7, "ada@example.org", 19.90m, [new("bolt", 2), new("nut", 5)]);

Console.WriteLine(args is [_, _, "reads"] ? await ReadsAsync() : await WritesAsync());
foreach (var client in clients)
    await client.DisposeAsync();

async Task<string> WritesAsync()
{
    await SetsAsync(order); // compiles the code that both loads share
    long bytes = await SetsAsync(new byte[100]),
        objects = await SetsAsync(order);
    return FormattableString.Invariant($$"""{"bytes":{{bytes}},"objects":{{objects}}}""");
}

async Task<string> ReadsAsync()
{
    var filled = clients[0].GetMap<int, byte[]>("load");
    await Task.WhenAll(Enumerable.Range(0, Clients * Callers).Select(key => filled.SetAsync(key, new byte[100])));
    long reads = await MeasureAsync<byte[]>(static (map, key) => map.GetAsync(key));
    return FormattableString.Invariant($$"""{"ops_per_s":{{reads}}}""");
}

Task<long> SetsAsync<T>(T value) => MeasureAsync<T>((map, key) => map.SetAsync(key, value));

async Task<long> MeasureAsync<T>(Func<QuorateMap<int, T>, int, Task> call)
{
    var watch = Stopwatch.StartNew();
    long[] counts = await Task.WhenAll(
        Enumerable
            .Range(0, Clients * Callers)
            .Select(async caller =>
            {
                var map = clients[caller % Clients].GetMap<int, T>("load");
                long count = 0;
                for (; watch.Elapsed < duration; count++)
                    await call(map, caller);
                return count;
            })
    );
    return (long)(counts.Sum() / watch.Elapsed.TotalSeconds);
}

internal sealed record Order(int Number, string Customer, decimal Total, List<Line> Lines);

internal sealed record Line(string Name, int Count);

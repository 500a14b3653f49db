// Prints the writes per second of byte arrays and of objects, each of about 100 bytes, for bench/against-release.
//   TypedLoad SERVERS SECONDS
using System.Diagnostics;
using System.Globalization;
using Quorate;

const int Clients = 30,
    Callers = 16;
var duration = TimeSpan.FromSeconds(double.Parse(args[1], CultureInfo.InvariantCulture));
QuorateClient[] clients = [.. Enumerable.Range(0, Clients).Select(_ => QuorateClient.Create(args[0]))];
var order = new Order(7, "ada@example.org", 19.90m, [new("bolt", 2), new("nut", 5)]);

await MeasureAsync(order); // compiles the code that both loads share
long bytes = await MeasureAsync(new byte[100]),
    objects = await MeasureAsync(order);
Console.WriteLine(FormattableString.Invariant($$"""{"bytes":{{bytes}},"objects":{{objects}}}"""));
foreach (var client in clients)
    await client.DisposeAsync();

async Task<long> MeasureAsync<T>(T value)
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
                    await map.SetAsync(caller, value);
                return count;
            })
    );
    return (long)(counts.Sum() / watch.Elapsed.TotalSeconds);
}

internal sealed record Order(int Number, string Customer, decimal Total, List<Line> Lines);

internal sealed record Line(string Name, int Count);

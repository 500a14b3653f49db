// Prints the CPU microseconds and the allocated bytes of this process per get and per set, for bench/client-cost.
//   ClientCost SERVERS CALLERS SECONDS
using System.Globalization;
using Quorate;

int callers = int.Parse(args[1], CultureInfo.InvariantCulture);
var duration = TimeSpan.FromSeconds(double.Parse(args[2], CultureInfo.InvariantCulture));
await using var client = QuorateClient.Create(args[0]);
var map = client.GetMap<int, byte[]>("cost");
byte[] value = new byte[100];
const int ValueBytes = 128; // the size of that array on the heap

await MeasureAsync(key => map.SetAsync(key, value)); // the first two loads only warm up
await MeasureAsync(key => map.GetAsync(key));
var get = await MeasureAsync(key => map.GetAsync(key));
var set = await MeasureAsync(key => map.SetAsync(key, value));
Console.WriteLine(FormattableString.Invariant($"{get.Micros:0.000} {set.Micros:0.000} {get.Bytes - ValueBytes:0} {set.Bytes:0}"));

async Task<(double Micros, double Bytes)> MeasureAsync(Func<int, Task> call)
{
    var (time, bytes) = (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(precise: true));
    bool isOver = false;
    var counts = Task.WhenAll(Enumerable.Range(0, callers).Select(RepeatAsync));
    await Task.Delay(duration);
    Volatile.Write(ref isOver, true);
    double calls = (await counts).Sum();
    return ((Environment.CpuUsage.TotalTime - time).TotalMicroseconds / calls, (GC.GetTotalAllocatedBytes(precise: true) - bytes) / calls);

    async Task<long> RepeatAsync(int key)
    {
        long count = 0;
        for (; !Volatile.Read(ref isOver); count++)
            await call(key);
        return count;
    }
}

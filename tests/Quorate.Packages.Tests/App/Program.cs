// A program outside the checkout that embeds members. It finds AddQuorate without importing a Quorate namespace.
var builder = WebApplication.CreateBuilder(args);
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddQuorate(o =>
{
    o.Data = Path.Combine(args[0], "member");
    o.ZooKeeper = "127.0.0.1:0";
    o.SegmentBytes = 17 * 1024 * 1024;
});
builder.Services.AddQuorateClient(o => o.OperationTimeout = TimeSpan.FromMinutes(5));
builder.Services.AddHealthChecks().AddQuorate();
await using var app = builder.Build();
app.MapHealthChecks("/health");
await app.StartAsync();
var member = app.Services.GetRequiredService<Quorate.Shell.QuorateMember>();
await member.Serving;
await app.Services.GetRequiredService<Quorate.QuorateClient>().GetMap<string, string>("first").SetAsync("key", "value");
Console.WriteLine($"compiled methods: {System.Runtime.JitInfo.GetCompiledMethodCount()}");
using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };
Console.WriteLine($"embedded: {await http.GetStringAsync("/health")}, {Directory.Exists(Path.Combine(args[0], "member"))}");
await app.StopAsync();

await using var inMemory = new Quorate.Shell.QuorateMember(new() { Storage = "memory", ZooKeeper = "127.0.0.1:0" }, app.Logger);
inMemory.Start();
await inMemory.Serving;
Console.WriteLine($"in memory: {(await inMemory.StatusAsync()).Role}");
await using (var quorate = Quorate.QuorateClient.Create(inMemory.ZooKeeper + ";operationTimeout=5min"))
await using (var grant = await quorate.GetLock("report").AcquireAsync())
    Console.WriteLine($"locked: {grant.IsHeld}");

// Runs another program, if one is given, against the same member.
if (args.Length < 2)
    return;
using var client = System.Diagnostics.Process.Start(
    new System.Diagnostics.ProcessStartInfo(args[1], [inMemory.ZooKeeper]) { RedirectStandardOutput = true }
)!;
Console.Write(await client.StandardOutput.ReadToEndAsync());

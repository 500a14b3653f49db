using System.Diagnostics;
using Quorate;

// Starts this web application four times: once without Quorate, and three times as the instances of a cluster.
const int Instances = 3;
const int Port = 27_101;
var rest = TimeSpan.FromSeconds(60);

if (args is [var number, var directory])
{
    await RunApplicationAsync(number, directory);
    return;
}

var data = Directory.CreateTempSubdirectory("quorate-guest-");
var processes = Enumerable.Range(0, Instances + 1).Select(Start).ToArray();
try
{
    foreach (var process in processes)
        _ = await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException("An instance exited before it was ready.");
    await Task.Delay(rest);
    double[] megabytes = Array.ConvertAll(processes, static process => process.WorkingSet64 / 1e6);
    Console.WriteLine($"resident memory without Quorate: {megabytes[0]:F0} MB");
    Console.WriteLine($"added by a member and its client: {string.Join(", ", megabytes[1..].Select(mb => $"{mb - megabytes[0]:F0}"))} MB");
}
finally
{
    foreach (var process in processes)
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }
    data.Delete(recursive: true);
}

Process Start(int number) =>
    Process.Start(new ProcessStartInfo(Environment.ProcessPath!, [$"{number}", data.FullName]) { RedirectStandardOutput = true })!;

static async Task RunApplicationAsync(string number, string directory)
{
    var builder = WebApplication.CreateBuilder();
    builder.Logging.ClearProviders();
    builder.WebHost.UseUrls("http://127.0.0.1:0");
    builder.Services.AddHealthChecks();
    if (number != "0")
        AddMember(builder.Services, number, directory);
    await using var app = builder.Build();
    app.MapHealthChecks("/health");
    await app.StartAsync();
    if (number != "0")
        await UseClusterAsync(app.Services);
    using var http = new HttpClient();
    using var response = await http.GetAsync(new Uri(app.Urls.Single() + "/health"));
    Console.WriteLine("ready");
    await app.WaitForShutdownAsync();
}

// These two are separate methods, so that the application without a member loads none of Quorate's assemblies.
static void AddMember(IServiceCollection services, string number, string directory) =>
    services.AddQuorate(o =>
    {
        o.Join = string.Join(',', Enumerable.Range(1, Instances).Select(static n => $"127.0.0.{n}:{Port}"));
        o.ClusterName = "guest";
        o.Secret = "a secret for one measurement of the memory";
        o.Data = Path.Combine(directory, number);
        o.Peer = $"127.0.0.{number}:{Port}";
        o.ZooKeeper = $"127.0.0.{number}:{Port + 1}";
    });

static async Task UseClusterAsync(IServiceProvider services)
{
    await services.GetRequiredService<Quorate.Shell.QuorateMember>().Serving;
    await services.GetRequiredService<QuorateClient>().GetCounter("starts").IncrementAsync();
}

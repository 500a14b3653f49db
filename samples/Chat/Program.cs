// A chat room: every connected user receives the messages and sees who joins and leaves.
//
//   ./quorate dev                              start a local cluster
//   dotnet run --project samples/Chat Ann      run in two terminals, with different names
using Quorate;

if (args is not [var name])
{
    Console.WriteLine("usage: dotnet run --project samples/Chat NAME");
    return 2;
}
string connection = Environment.GetEnvironmentVariable("ConnectionStrings__quorate") ?? "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183";
await using var quorate = QuorateClient.Create(connection, o => o.Strict = QuorateStrictLevel.V0_5);
var room = quorate.GetTopic<Line>("chat");
var people = quorate.GetMap<string, string>("chat:people");
using var leaving = new CancellationTokenSource();

var reading = ReadAsync(await room.SubscribeAsync(leaving.Token));
var watching = WatchAsync();
await using (await people.RegisterAsync(name, Environment.MachineName)) // removed when this program exits or crashes
    while (Console.ReadLine() is { } text)
        if (text.Length > 0)
            await room.PublishAsync(new Line(name, text));
await leaving.CancelAsync();
await Task.WhenAll(reading, watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
return 0;

async Task ReadAsync(IAsyncEnumerable<Message<Line>> lines)
{
    await foreach (var line in lines)
    {
        if (line.Missed > 0)
            Console.WriteLine($"({line.Missed} lines were missed)");
        if (line.Value.From != name)
            Console.WriteLine($"{line.Value.From}: {line.Value.Text}");
    }
}

async Task WatchAsync()
{
    await foreach (var change in people.WatchAsync(leaving.Token))
        if (change.Key != name)
            Console.WriteLine(change.Entry is null ? $"{change.Key} left" : $"{change.Key} is online");
}

internal sealed record Line(string From, string Text);

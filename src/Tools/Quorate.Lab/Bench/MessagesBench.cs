using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench messages</c>, which measures publish-subscribe latency and throughput.</summary>
internal sealed class MessagesBench(int clients, int messages)
{
    private const int WarmUpMessages = 200;
    private const int Stream = 20_000;
    private const int MaxInFlight = 256;
    private const string Topic = "bench";

    private readonly double[] _latencies = new double[messages];
    private int _received;
    private int _wanted;
    private long _began;
    private long _ended;
    private long _lost;
    private TaskCompletionSource _all = new();

    public static Command Create()
    {
        var count = Flag.WithDefault("--clients", "N", 200, "Number of subscribers");
        var number = Flag.WithDefault("--messages", "N", 1_000, "Number of messages to measure");
        var command = new Command(
            "messages",
            "Measure how quickly a message reaches all subscribers. Uses a temporary three-member cluster."
        )
        {
            count,
            number,
        };
        command.SetAction(parsed =>
            Interrupt.Run(async cancelled =>
            {
                await new MessagesBench(parsed.GetInRange(count, 1, 2_900), parsed.GetInRange(number, 1, 1_000_000)).RunAsync(cancelled);
                return 0;
            })
        );
        return command;
    }

    private async Task RunAsync(CancellationToken cancelled)
    {
        await using var members = new LocalBenchCluster("raft");
        await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled);
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
        // Each client is given one address, so that the clients are spread evenly.
        await using var all = new BenchClients(clients + 1, i => members.Servers[i % members.Servers.Count].ToString());
        var subscribed = await Task.WhenAll(all.Skip(1).Select(c => c.Messages.SubscribeAsync<int>(Topic, ends.Token)));
        Task[] listening = [.. subscribed.Select(ListenAsync)];
        _wanted = clients;
        for (int i = -WarmUpMessages; i < messages; i++)
            await PublishAsync(all[0], i, cancelled);
        Show();
        await StreamAsync(all[0], cancelled);
        await ends.CancelAsync();
        await Task.WhenAll(listening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Show()
    {
        Array.Sort(_latencies);
        foreach (var (what, share) in new[] { ("p50", 0.5), ("p99", 0.99), ("max", 1.0) })
            Console.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"until all {clients} subscribers have a message, {what} {_latencies[(int)(share * (messages - 1))], 10:0.00} ms"
                )
            );
    }

    private async Task PublishAsync(QuorateClient client, int number, CancellationToken cancelled)
    {
        _received = 0;
        _all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _began = Stopwatch.GetTimestamp();
        await client.Messages.PublishAsync(Topic, number, cancelled);
        await _all.Task.WaitAsync(TimeSpan.FromSeconds(10), cancelled);
        if (number >= 0)
            _latencies[number] = Stopwatch.GetElapsedTime(_began, _ended).TotalMilliseconds;
    }

    /// <summary>Measures the throughput of one publisher with many messages in flight.</summary>
    private async Task StreamAsync(QuorateClient client, CancellationToken cancelled)
    {
        _received = 0;
        _wanted = Stream * clients;
        _lost = 0;
        _all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _began = Stopwatch.GetTimestamp();
        var open = new Queue<Task>();
        for (int i = 0; i < Stream; i++)
        {
            if (open.Count == MaxInFlight)
                await open.Dequeue();
            open.Enqueue(client.Messages.PublishAsync(Topic, i, cancelled));
        }
        await Task.WhenAll(open);
        double published = Stopwatch.GetElapsedTime(_began).TotalSeconds;
        await _all.Task.WaitAsync(TimeSpan.FromSeconds(60), cancelled);
        double delivered = Stopwatch.GetElapsedTime(_began, _ended).TotalSeconds;
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"one client publishes {Stream / published:#,0} messages per second; "
                    + $"{(_wanted - _lost) / delivered:#,0} per second arrive, and {100.0 * _lost / _wanted:0.0} % are lost"
            )
        );
    }

    private async Task ListenAsync(IAsyncEnumerable<Message<int>> delivered)
    {
        await foreach (var message in delivered)
        {
            int more = (int)message.Missed + 1;
            if (more > 1)
                Interlocked.Add(ref _lost, more - 1);
            int now = Interlocked.Add(ref _received, more);
            if (now < _wanted || now - more >= _wanted)
                continue;
            _ended = Stopwatch.GetTimestamp();
            _all.TrySetResult();
        }
    }
}

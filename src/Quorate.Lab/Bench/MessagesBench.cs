using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Quorate.Commands;

namespace Quorate.Lab.Bench;

/// <summary>Implements <c>quorate bench messages</c>, which measures publish-subscribe latency and throughput.</summary>
internal sealed class MessagesBench(int clients, int messages)
{
    private const int WarmUpMessages = 200, Stream = 20_000, MaxInFlight = 256;
    private const string Topic = "bench";

    private readonly double[] _latencies = new double[messages];
    private int _received, _wanted;
    private long _began, _ended, _lost;
    private TaskCompletionSource _all = new();

    public static Command Create()
    {
        var count = new Option<int>("--clients") { Description = "Number of subscribers", DefaultValueFactory = _ => 200, HelpName = "N" };
        var number = new Option<int>("--messages")
        {
            Description = "Number of messages to measure", DefaultValueFactory = _ => 1_000, HelpName = "N",
        };
        var command = new Command("messages",
            "Measure how quickly a message reaches all subscribers. Uses a temporary three-member cluster.")
        {
            count, number,
        };
        command.SetAction(parsed => Interrupt.Run(async cancelled =>
        {
            if (parsed.GetValue(count) is not (> 0 and <= 2_900)) throw new CommandException("--clients: must be 1 to 2900");
            if (parsed.GetValue(number) is not (> 0 and <= 1_000_000)) throw new CommandException("--messages: must be 1 to 1000000");
            await new MessagesBench(parsed.GetValue(count), parsed.GetValue(number)).RunAsync(cancelled).ConfigureAwait(false);
            return 0;
        }));
        return command;
    }

    private async Task RunAsync(CancellationToken cancelled)
    {
        var members = new LocalBenchCluster("raft");
        await using (members.ConfigureAwait(false))
        {
            await Failover.WaitUntilAllServeAsync(members.Servers, 0, cancelled).ConfigureAwait(false);
            using var ends = CancellationTokenSource.CreateLinkedTokenSource(cancelled);
            QuorateClient[] all = [.. Enumerable.Range(0, clients + 1).Select(i => Connect(members.Servers, i))];
            try
            {
                var subscribed = await Task.WhenAll(all[1..].Select(c => c.Messages.SubscribeAsync<int>(Topic, ends.Token)))
                    .ConfigureAwait(false);
                Task[] listening = [.. subscribed.Select(ListenAsync)];
                _wanted = clients;
                for (int i = -WarmUpMessages; i < messages; i++) await PublishAsync(all[0], i, cancelled).ConfigureAwait(false);
                Show();
                await StreamAsync(all[0], cancelled).ConfigureAwait(false);
                await ends.CancelAsync().ConfigureAwait(false);
                await Task.WhenAll(listening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            finally
            {
                foreach (var client in all) await client.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private void Show()
    {
        Array.Sort(_latencies);
        foreach (var (what, share) in new[] { ("p50", 0.5), ("p99", 0.99), ("max", 1.0) })
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"until all {clients} subscribers have a message, {what} {_latencies[(int)(share * (messages - 1))],10:0.00} ms"));
    }

    private static QuorateClient Connect(IReadOnlyList<Address> servers, int number)
    {
        int first = number % servers.Count;
        return QuorateClient.Create(string.Join(',', servers.Skip(first).Take(1))); // they stay where they are
    }

    private async Task PublishAsync(QuorateClient client, int number, CancellationToken cancelled)
    {
        (_received, _all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _began = Stopwatch.GetTimestamp();
        await client.Messages.PublishAsync(Topic, number, cancelled).ConfigureAwait(false);
        await _all.Task.WaitAsync(TimeSpan.FromSeconds(10), cancelled).ConfigureAwait(false);
        if (number >= 0) _latencies[number] = Stopwatch.GetElapsedTime(_began, _ended).TotalMilliseconds;
    }

    /// <summary>As fast as one client can, with some on their way at a time.</summary>
    private async Task StreamAsync(QuorateClient client, CancellationToken cancelled)
    {
        (_received, _wanted, _lost) = (0, Stream * clients, 0);
        _all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _began = Stopwatch.GetTimestamp();
        var open = new Queue<Task>();
        for (int i = 0; i < Stream; i++)
        {
            if (open.Count == MaxInFlight) await open.Dequeue().ConfigureAwait(false);
            open.Enqueue(client.Messages.PublishAsync(Topic, i, cancelled));
        }
        await Task.WhenAll(open).ConfigureAwait(false);
        double published = Stopwatch.GetElapsedTime(_began).TotalSeconds;
        await _all.Task.WaitAsync(TimeSpan.FromSeconds(60), cancelled).ConfigureAwait(false);
        double heard = Stopwatch.GetElapsedTime(_began, _ended).TotalSeconds;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"one client publishes {Stream / published:#,0} messages per second; "
                + $"{(_wanted - _lost) / heard:#,0} per second arrive, and {100.0 * _lost / _wanted:0.0} % are lost"));
    }

    private async Task ListenAsync(IAsyncEnumerable<Message<int>> heard)
    {
        await foreach (var message in heard.ConfigureAwait(false))
        {
            int more = (int)message.Missed + 1;
            if (more > 1) Interlocked.Add(ref _lost, more - 1);
            int now = Interlocked.Add(ref _received, more);
            if (now < _wanted || now - more >= _wanted) continue;
            _ended = Stopwatch.GetTimestamp();
            _all.TrySetResult();
        }
    }
}

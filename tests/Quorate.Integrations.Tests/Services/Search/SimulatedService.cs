using System.Collections.Concurrent;
using System.Net;

namespace Quorate.Integrations.Tests.Services.Search;

internal enum RequestKind
{
    Ordinary,
    Bad,
    Throttled,
    Abandoned,
    LongPoll,
}

/// <summary>One request of the application, and the instances that its attempts reached. DNS is the instance -1.</summary>
internal sealed record SimulatedRequest(int Id, double Second, RequestKind Kind)
{
    public ConcurrentQueue<int> Attempts { get; } = new();

    public bool IsStream { get; init; }

    public Task<bool> Succeeded { get; set; } = null!;
}

/// <summary>Plays the instances of a case as a client's primary handler, in virtual time. Only probes reach their sockets.</summary>
internal sealed class SimulatedService(SickCase drawn, TimeProvider time) : HttpMessageHandler
{
    public static readonly HttpRequestOptionsKey<SimulatedRequest> Key = new(nameof(SimulatedRequest));

    private readonly Random _random = new(drawn.Seed);

    /// <summary>The requests that are on their way to an instance. The framework may move them to another thread.</summary>
    private readonly ConcurrentDictionary<int, bool> _underway = new();

    /// <summary>Gets the ports of the instances, and of one more that never passes its health check.</summary>
    public ProbedPort[] Ports { get; } =
    [.. Enumerable.Range(0, drawn.Instances + 1).Select(i => new ProbedPort(isOpen: drawn.Sickness != Sickness.Crash || i >= drawn.Sick))];

    public bool IsSick { get; set; }

    /// <summary>Creates a handler for each place at which an attempt can start.</summary>
    public DelegatingHandler CreateTracker() => new Tracker(_underway);

    /// <summary>Waits until only the clock can cause progress.</summary>
    public Task SettleAsync() => _underway.IsEmpty ? Task.CompletedTask : Wait.UntilAsync(() => _underway.IsEmpty);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var sent = RequestOf(request);
        int instance = Array.FindIndex(Ports, port => port.Url == request.RequestUri!.GetLeftPart(UriPartial.Authority));
        sent.Attempts.Enqueue(instance);
        var response = RespondAsync(instance, sent, cancellationToken);
        _underway.TryRemove(sent.Id, out _);
        return response;
    }

    protected override void Dispose(bool disposing)
    {
        Array.ForEach(Ports, static port => port.Dispose());
        base.Dispose(disposing);
    }

    private static SimulatedRequest RequestOf(HttpRequestMessage request) =>
        request.Options.TryGetValue(Key, out var sent) ? sent : throw new InvalidOperationException("The request has lost its options.");

    private Task<HttpResponseMessage> RespondAsync(int instance, SimulatedRequest request, CancellationToken cancellationToken) =>
        (IsSick && instance < drawn.Sick ? drawn.Sickness : (Sickness?)null) switch
        {
            _ when instance < 0 => FailAsync(HttpRequestError.NameResolutionError),
            _ when request.Kind == RequestKind.Bad => AnswerAsync(500, drawn.LatencyMillis, cancellationToken),
            _ when request.Kind == RequestKind.Throttled => AnswerAsync(429, 1, cancellationToken),
            _ when request.Kind is RequestKind.Abandoned or RequestKind.LongPoll => AnswerAsync(200, 90_000, cancellationToken),
            Sickness.CutBody => AnswerAsync(200, 1, cancellationToken, new BrokenBody(token => DelayAsync(1, token))),
            Sickness.StalledBody => AnswerAsync(200, 1, cancellationToken, new BrokenBody(token => DelayAsync(int.MaxValue, token))),
            Sickness.Errors => AnswerAsync(drawn.Status, 1, cancellationToken),
            Sickness.SomeErrors when Draw() < drawn.ErrorRate => AnswerAsync(drawn.Status, 1, cancellationToken),
            Sickness.Hangs => AnswerAsync(200, int.MaxValue, cancellationToken),
            Sickness.Slowness => AnswerAsync(200, 4_000, cancellationToken),
            Sickness.Crash => FailAsync(HttpRequestError.ConnectionError),
            _ when request.IsStream => StreamAsync(cancellationToken),
            _ => AnswerAsync(200, drawn.LatencyMillis, cancellationToken),
        };

    private double Draw()
    {
        lock (_random)
            return _random.NextDouble();
    }

    private static Task<HttpResponseMessage> FailAsync(HttpRequestError error) =>
        Task.FromException<HttpResponseMessage>(new HttpRequestException(error));

    private async Task<HttpResponseMessage> AnswerAsync(int status, int millis, CancellationToken token, Stream? body = null)
    {
        await DelayAsync(millis, token);
        return new((HttpStatusCode)status) { Content = body is null ? new ByteArrayContent([1]) : new StreamContent(body) };
    }

    private async Task<HttpResponseMessage> StreamAsync(CancellationToken token)
    {
        var response = await AnswerAsync(200, drawn.LatencyMillis, token);
        response.Content.Headers.ContentType = new("text/event-stream");
        return response;
    }

    /// <summary>Completes on the thread that advances the clock or cancels, unlike <see cref="Task.Delay(int)"/>.</summary>
    private async Task DelayAsync(int millis, CancellationToken cancellationToken)
    {
        var due = new TaskCompletionSource();
        using var timer = time.CreateTimer(_ => due.TrySetResult(), null, TimeSpan.FromMilliseconds(millis), Timeout.InfiniteTimeSpan);
        using var canceled = cancellationToken.Register(() => due.TrySetCanceled(cancellationToken));
        await due.Task;
    }

    /// <summary>A body of unknown length that has one byte, and breaks off after a delay.</summary>
    private sealed class BrokenBody(Func<CancellationToken, Task> delay) : MemoryStream([1])
    {
        public override bool CanSeek => false;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Read(buffer.Span) is > 0 and var count)
                return count;
            await delay(cancellationToken);
            throw new HttpIOException(HttpRequestError.ResponseEnded);
        }
    }

    private sealed class Tracker(ConcurrentDictionary<int, bool> underway) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            int id = RequestOf(request).Id;
            underway[id] = true;
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            finally
            {
                underway.TryRemove(id, out _);
            }
        }
    }
}

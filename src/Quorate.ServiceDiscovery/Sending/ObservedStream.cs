using System.Net;

namespace Quorate.ServiceDiscovery;

/// <summary>A response body that reports once how it has ended, because an instance can also fail or hang after the headers.</summary>
internal sealed class ObservedStream(HttpContent content, Stream source, Action<Outcome> report) : ResponseStream
{
    private volatile bool _isReading;
    private int _hasEnded;

    public override bool CanRead => source.CanRead;

    /// <summary>Determines whether the response has a body that should end, unlike a WebSocket or an event stream.</summary>
    public static bool AppliesTo(HttpRequestMessage request, HttpResponseMessage response) =>
        request.Method.Method is not ("HEAD" or "CONNECT")
        && response.StatusCode is not (HttpStatusCode.SwitchingProtocols or HttpStatusCode.NoContent or HttpStatusCode.NotModified)
        && response.Content.Headers.ContentLength != 0
        && !IsStreaming(response.Content);

    public static async Task ApplyAsync(HttpResponseMessage response, Action<Outcome> report)
    {
        var source = await response.Content.ReadAsStreamAsync().ConfigureAwait(false);
        new ObservedStream(response.Content, source, report).ReplaceBodyOf(response);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _isReading = true;
        try
        {
            return EndRead(await source.ReadAsync(buffer, cancellationToken).ConfigureAwait(false), buffer.Length);
        }
        catch (Exception failure)
        {
            End(failure is IOException && !cancellationToken.IsCancellationRequested ? Outcome.Failed : Outcome.Canceled);
            throw;
        }
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        _isReading = true;
        try
        {
            return EndRead(source.Read(buffer, offset, count), count);
        }
        catch (IOException)
        {
            End(Outcome.Failed);
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            End(_isReading ? Outcome.Canceled : Outcome.Succeeded);
            content.Dispose();
        }
        base.Dispose(disposing);
    }

    private int EndRead(int count, int requested)
    {
        _isReading = false;
        if (count == 0 && requested > 0) // YARP waits for data with an empty buffer
            End(Outcome.Succeeded);
        return count;
    }

    private void End(Outcome outcome)
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) == 0)
            report(outcome);
    }
}

using System.Globalization;
using Quorate.Protocols.AtomicCommit;

namespace Quorate.Commit;

/// <summary>
/// Calls a resource on behalf of its core, off the event loop, and retries failed calls. Calls are sequential within a transaction and
/// concurrent across transactions. Requests come from the event loop, and results are posted back to it.
/// </summary>
internal sealed class ResourceCalls(
    int number,
    ICommitResource resource,
    Action<Action> post,
    Action<ResourceMessage> respond,
    IEventLog eventLog
) : IDisposable
{
    private const int InitialRetryDelayMillis = 50;
    private const int MaxRetryDelayMillis = 5_000;

    /// <summary>Lets the coordinator time out first, so that the outcome names the timeout instead of a No vote.</summary>
    private static readonly TimeSpan s_cancelDelay = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<TransactionId, CallChain> _chains = [];
    private readonly CancellationTokenSource _stopped = new();
    private HashSet<TransactionId>? _touchedDuringScan;
    private Task _scan = Task.CompletedTask;

    /// <summary>The outstanding calls of one transaction.</summary>
    private readonly record struct CallChain(Task Last, int Count);

    public required TimeSpan PrepareTimeout { get; init; }

    public void Enqueue(ResourceMessage request)
    {
        var callChain = _chains.GetValueOrDefault(request.Id, new CallChain(Task.CompletedTask, 0));
        _chains[request.Id] = new CallChain(Task.Run(() => InvokeAsync(callChain.Last, request)), callChain.Count + 1);
        _touchedDuringScan?.Add(request.Id);
    }

    /// <summary>Queries the prepared transactions. Skips those with a concurrent call, whose result is more recent.</summary>
    public void ScanPrepared()
    {
        if (_touchedDuringScan is not null)
            return;
        _touchedDuringScan = [.. _chains.Keys];
        _scan = Task.Run(ScanPreparedAsync);
    }

    /// <summary>Cancels all calls and waits for them to end.</summary>
    public async Task StopAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        foreach (var call in _chains.Values.Select(l => l.Last).Append(_scan).ToArray())
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the cancellation ends every call
    }

    public void Dispose() => _stopped.Dispose();

    private async Task InvokeAsync(Task before, ResourceMessage request)
    {
        await before.ConfigureAwait(false);
        string name = TransactionName.Format(request.Id);
        var reply = request.Command switch
        {
            ResourceCommand.Prepare => await PrepareAsync(name).ConfigureAwait(false),
            ResourceCommand.Commit => await RetryAsync("commit " + name, async stopped =>
                {
                    await resource.CommitAsync(name, stopped).ConfigureAwait(false);
                    return ResourceReply.Done;
                })
                .ConfigureAwait(false),
            _ => await AbortAsync(name).ConfigureAwait(false) ? ResourceReply.Undone : ResourceReply.NothingHere,
        };
        post(() =>
        {
            var callChain = _chains[request.Id];
            if (callChain.Count == 1)
                _chains.Remove(request.Id);
            else
                _chains[request.Id] = callChain with { Count = callChain.Count - 1 };
            respond(new ResourceMessage(request.Id, (byte)reply));
        });
    }

    /// <summary>A failed prepare may have taken effect, so it is rolled back and counts as a No vote.</summary>
    private async Task<ResourceReply> PrepareAsync(string name)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token);
        timeout.CancelAfter(PrepareTimeout + s_cancelDelay);
        try
        {
            return await resource.PrepareAsync(name, timeout.Token).ConfigureAwait(false) switch
            {
                CommitVote.Yes => ResourceReply.Yes,
                CommitVote.ReadOnly => ResourceReply.ReadOnly,
                CommitVote.No => ResourceReply.No,
                _ => ResourceReply.NothingHere,
            };
        }
        catch (Exception failed) when (!_stopped.IsCancellationRequested)
        {
            string reason = timeout.IsCancellationRequested ? "PrepareTimeout has passed" : failed.Message;
            eventLog.Log(
                LogEvent.Protocol,
                Severity.Warning,
                $"resource {number} could not prepare {name}, so the transaction aborts: {reason}"
            );
            return await AbortAsync(name).ConfigureAwait(false) ? ResourceReply.No : ResourceReply.NothingHere;
        }
    }

    private Task<bool> AbortAsync(string name) => RetryAsync("abort " + name, stopped => resource.AbortAsync(name, stopped));

    private async Task ScanPreparedAsync()
    {
        var names = await RetryAsync("list prepared transactions", resource.FindPreparedAsync).ConfigureAwait(false);
        post(() =>
        {
            var touched = _touchedDuringScan!;
            _touchedDuringScan = null;
            foreach (string name in names)
                if (TransactionName.ParseId(name) is { } id && !touched.Contains(id))
                    respond(new ResourceMessage(id, (byte)ResourceReply.Holds));
        });
    }

    /// <summary>Retries a call until it succeeds or the process stops. Logs the first failure and the recovery.</summary>
    private async Task<T> RetryAsync<T>(string what, Func<CancellationToken, Task<T>> ask)
    {
        for (int failures = 0, pause = InitialRetryDelayMillis; ; failures++, pause = Math.Min(2 * pause, MaxRetryDelayMillis))
        {
            try
            {
                var answer = await ask(_stopped.Token).ConfigureAwait(false);
                if (failures > 0)
                    eventLog.Log(
                        LogEvent.Protocol,
                        Severity.Info,
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"resource {number} was able to {what} after {failures} failed attempts"
                        )
                    );
                return answer;
            }
            catch (Exception failed) when (!_stopped.IsCancellationRequested)
            {
                if (failures == 0)
                    eventLog.Log(LogEvent.Waiting, Severity.Warning, $"resource {number} could not {what}, retrying: {failed.Message}");
            }
            await Task.Delay(pause, _stopped.Token).ConfigureAwait(false);
        }
    }
}

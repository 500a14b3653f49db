using System.Collections.Concurrent;
using System.Threading.Channels;
using Quorate.Integrations;

namespace Quorate.SignalR;

/// <summary>Sends requests to the server that has a connection. No server knows which one that is, so all of them answer.</summary>
internal sealed class OwnerRequests(Backplane backplane, TimeSpan timeout)
{
    private static readonly TimeSpan s_listInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, ChannelWriter<(Guid Server, bool IsOwner)>> _open = new();

    /// <summary>
    /// Returns the server that has carried out the request, or null if no server has the connection. If all others have declined, a server
    /// that has stopped without an answer is returned, because it may have carried out the request.
    /// </summary>
    /// <exception cref="QuorateOutcomeUnknownException">Not every server has answered in time.</exception>
    public async Task<Guid?> SendAsync(Envelope request, CancellationToken cancellationToken)
    {
        var answers = Channel.CreateUnbounded<(Guid, bool)>();
        using var deadline = new TimeLimit(timeout, cancellationToken);
        _open[request.Id] = answers.Writer;
        try
        {
            await backplane.Joined.WaitAsync(deadline.Token).ConfigureAwait(false);
            var listing = TryListAsync(deadline.Token); // starts first, so that it includes a server that stops right after the request
            await backplane.SendAsync(request).WaitAsync(deadline.Token).ConfigureAwait(false);
            return await FindOwnerAsync(listing, answers.Reader, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new QuorateOutcomeUnknownException(
                $"The server of the connection '{request.Targets[0]}' did not confirm the request within {timeout}. It may still take effect."
            );
        }
        finally
        {
            _open.TryRemove(request.Id, out _);
        }
    }

    public void OnAnswer(Guid server, Envelope answer) =>
        _open.GetValueOrDefault(answer.Id)?.TryWrite((server, answer.Kind == EnvelopeKind.Found));

    /// <summary>Collects answers. The servers are listed again every second, because one that has crashed never answers.</summary>
    private async Task<Guid?> FindOwnerAsync(
        Task<List<Guid>?> listing,
        ChannelReader<(Guid Server, bool IsOwner)> answers,
        CancellationToken deadline
    )
    {
        var listed = new HashSet<Guid>();
        var declined = new HashSet<Guid>();
        while (true)
        {
            var servers = await listing.ConfigureAwait(false);
            listed.UnionWith(servers ?? []);
            var interval = Task.Delay(s_listInterval, deadline);
            do
            {
                while (answers.TryRead(out var answer))
                {
                    if (answer.IsOwner)
                        return answer.Server;
                    declined.Add(answer.Server);
                }
                if (servers is not null && declined.IsSupersetOf(servers))
                    return listed.Except(declined).Cast<Guid?>().FirstOrDefault();
            } while (
                await Task.WhenAny(interval, answers.WaitToReadAsync(CancellationToken.None).AsTask()).ConfigureAwait(false) != interval
            );
            await interval.ConfigureAwait(false);
            listing = TryListAsync(deadline);
        }
    }

    private async Task<List<Guid>?> TryListAsync(CancellationToken deadline)
    {
        try
        {
            return await backplane.ListOtherServersAsync(deadline).ConfigureAwait(false);
        }
        catch (QuorateException outage) when (outage is QuorateUnavailableException or QuorateOutcomeUnknownException)
        {
            return null; // the caller tries again until its deadline
        }
    }
}

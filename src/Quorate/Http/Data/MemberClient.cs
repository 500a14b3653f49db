using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>
/// The clients through which a member handles HTTP data requests. They keep the requests off the event loop and reach partitions at other
/// members. A signed-in user has a client of its own, so the access gate authorizes and audits each typed request as that user.
/// </summary>
internal sealed class MemberClient(QuorateMember member) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly WeakReference _localOwner = new(null);
    private CallerClients? _local;
    private CallerClients? _remote;
    private Task _closing = Task.CompletedTask;
    private Task? _disposal;

    /// <summary>Returns a client with the caller's permissions. It may be used until the response ends.</summary>
    /// <exception cref="QuorateUnavailableException">A conflict has stopped the member, so its peers may have other data.</exception>
    public ConnectedClient Open(HttpContext context)
    {
        if (
            member.Metrics
            is { Serving: false }
                and ({ HasClusterConflict: true } or { StoppedByConflicts: > 0 } or { KnowsOlderCopy: true })
        )
            throw new QuorateUnavailableException("this member is not serving because of a conflict with other members: see its status");
        lock (_gate)
        {
            if (member.Ended.IsCompleted)
                throw NotRunning();
            _disposal ??= member.Ended.ContinueWith(
                _ => DisposeAsync().AsTask(),
                CancellationToken.None,
                TaskContinuationOptions.None,
                TaskScheduler.Default
            );
            return (FindRemote() ?? FindLocal()).Open(context);
        }
    }

    /// <summary>Returns the group that the request names, or the default group.</summary>
    public ConnectedGroup GroupOf(HttpContext context)
    {
        string name = context.Request.Query["group"].ToString().Trim();
        return Open(context).GetGroup(name.Length == 0 ? GroupRow.DefaultName : name) as ConnectedGroup ?? Open(context).DefaultGroup;
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            Close(ref _local);
            Close(ref _remote);
            return new(_closing);
        }
    }

    /// <summary>Replaces a wildcard listen address with 127.0.0.1. A container can often listen on [::], but has no ::1.</summary>
    public static string ToConnectAddress(string bound) =>
        Address.Parse(bound, out _) is { Host: "0.0.0.0" or "::" } all ? (all with { Host = "127.0.0.1" }).ToString() : bound;

    /// <summary>Returns the clients of the other members for a standby, also while it joins, and for a member that has left.</summary>
    private CallerClients? FindRemote()
    {
        var runner = MemberRunner.Of(member);
        if (_remote is not null && runner.IsServing && _remote.Route.Cluster != runner.Instance?.Clusters.Sighting?.Cluster)
            Close(ref _remote); // they would dial their lost cluster forever
        if (runner.IsServing || runner.Instance?.Access.Entry is not { } card)
            return null;
        var route = ClientRoute.ToMembers(member, card);
        bool isKnown = _remote?.Route.Cluster == route.Cluster;
        if (!isKnown && !member.IsReady && !runner.Stop.IsDraining)
            return null;
        if (route.Addresses.Length == 0)
            throw new QuorateUnavailableException("this instance holds no data, and the client ports of the members are on loopback");
        if (!isKnown)
            Close(ref _remote);
        _remote?.Route = route;
        return _remote ??= new(member, route);
    }

    /// <summary>An instance that has joined again gets new clients, because its port or its cluster may have changed.</summary>
    private CallerClients FindLocal()
    {
        var running = MemberRunner.Of(member).Member;
        if (_local is not null && running is not null && _localOwner.Target == running)
            return _local;
        if (ClientRoute.ToSelf(member) is not { Addresses.Length: > 0 } route)
            throw NotRunning();
        Close(ref _local);
        _localOwner.Target = running;
        return _local = new(member, route);
    }

    private static QuorateUnavailableException NotRunning() => new("this member is not running");

    private void Close(ref CallerClients? clients)
    {
        _closing = Task.WhenAll(_closing, clients?.DisposeAsync().AsTask() ?? Task.CompletedTask);
        clients = null;
    }
}

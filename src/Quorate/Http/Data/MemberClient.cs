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
    private static readonly TimeSpan s_sweepInterval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private ConnectedClient? _client;
    private UserClients<ConnectedClient>? _userClients;
    private Timer? _sweeper;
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
            if (HttpCaller.Of(context) is not { Kind: CallerKind.User, User: var user })
                return _client ??= Connect(UsersFile.Member, member.InternalPassword);
            var lease = (_userClients ??= CreateUserClients(member.Users!)).Rent(
                user,
                CallGate.Current is RequestSlots.Slot slot ? slot.IsInOutage : null
            );
            context.Response.RegisterForDispose(lease);
            return lease.Client;
        }
    }

    /// <summary>Returns the group that the request names, or the default group.</summary>
    public ConnectedGroup GroupOf(HttpContext context)
    {
        string name = context.Request.Query["group"].ToString().Trim();
        return Open(context).GetGroup(name.Length == 0 ? GroupRow.DefaultName : name) as ConnectedGroup ?? Open(context).DefaultGroup;
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _sweeper?.Dispose();
        if (_client is not null)
            await _client.DisposeAsync().ConfigureAwait(false);
        if (_userClients is not null)
            await _userClients.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Replaces a wildcard listen address with 127.0.0.1. A container can often listen on [::], but has no ::1.</summary>
    public static string ToConnectAddress(string bound) =>
        Address.Parse(bound, out _) is { Host: "0.0.0.0" or "::" } all ? (all with { Host = "127.0.0.1" }).ToString() : bound;

    private UserClients<ConnectedClient> CreateUserClients(UsersFile users)
    {
        var clients = new UserClients<ConnectedClient>(user => Connect(user.Name, users.Http.DelegatedPassword), TimeProvider.System);
        void Sweep(object? state) => clients.Sweep(users.FindForSignIn);
        users.Changed += () => ThreadPool.QueueUserWorkItem(Sweep);
        _sweeper = new Timer(Sweep, null, s_sweepInterval, s_sweepInterval);
        return clients;
    }

    private ConnectedClient Connect(string user, string? password)
    {
        bool hasPlainPort = member.ZooKeeper.Length > 0;
        string address = hasPlainPort ? member.ZooKeeper : member.SecureClients;
        if (address.Length == 0 || member.Ended.IsCompleted)
            throw new QuorateUnavailableException("this member is not running");
        var options = new QuorateClientOptions
        {
            ConnectionString = ToConnectAddress(address),
            ClientName = "HTTP of " + address,
            Application = "HTTP API on " + Environment.MachineName,
            IsHidden = true,
            LoggerFactory = new MemberClientLog(member.Logger),
            Tls = hasPlainPort ? null : MemberRunner.Of(member).Tls!.AsClient(),
        };
        if (password is not null)
        {
            options.User = user;
            options.Password = password;
        }
        _disposal ??= member.Ended.ContinueWith(
            _ => DisposeAsync().AsTask(),
            CancellationToken.None,
            TaskContinuationOptions.None,
            TaskScheduler.Default
        );
        return new ConnectedClient(ConnectionString.Apply(options)) { Identity = { IsPermanent = true } };
    }
}

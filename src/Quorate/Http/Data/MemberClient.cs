using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Hosting;
using Quorate.Shell;
using Quorate.Wire;

namespace Quorate.Http.Data;

/// <summary>
/// The client through which a member handles HTTP data requests. It keeps them off the event loop and reaches partitions at other members.
/// It is created on first use and disposed when the member stops.
/// </summary>
internal sealed class MemberClient(QuorateMember member) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private ConnectedClient? _client;

    public ConnectedClient Open(HttpContext context)
    {
        lock (_gate)
        {
            if (_client is not null) return _client;
            bool hasPlainPort = member.ZooKeeper.Length > 0;
            string address = hasPlainPort ? member.ZooKeeper : member.SecureClients;
            if (address.Length == 0 || member.Ended.IsCompleted)
                throw new QuorateUnavailableException("this member is not running");
            var options = new QuorateClientOptions
            {
                ConnectionString = ToConnectAddress(address), ClientName = "HTTP of " + address, IsHidden = true,
                Tls = hasPlainPort ? null : MemberRunner.Of(member).Tls!.AsClient(),
            };
            if (member.InternalPassword is { } password) (options.User, options.Password) = (UsersFile.Member, password);
            _client = new ConnectedClient(ConnectionString.Apply(options));
            member.Ended.ContinueWith(_ => DisposeAsync().AsTask(), CancellationToken.None, TaskContinuationOptions.None,
                TaskScheduler.Default);
            return _client;
        }
    }

    /// <summary>Returns the group that the request names, or the default group.</summary>
    public ConnectedGroup GroupOf(HttpContext context)
    {
        string name = context.Request.Query["group"].ToString().Trim();
        return Open(context).GetGroup(name.Length == 0 ? GroupRow.DefaultName : name) as ConnectedGroup ?? Open(context).DefaultGroup;
    }

    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? default;

    /// <summary>Replaces a wildcard listen address with the loopback address.</summary>
    public static string ToConnectAddress(string bound) => Address.Parse(bound, out _) switch
    {
        { Host: "0.0.0.0" } all => (all with { Host = "127.0.0.1" }).ToString(),
        { Host: "::" } all => (all with { Host = "::1" }).ToString(),
        _ => bound,
    };
}

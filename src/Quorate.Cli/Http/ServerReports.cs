using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Shell;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Http;

/// <summary>The state of a serving member, in ZooKeeper's terms.</summary>
/// <param name="Values">The values of <c>mntr</c>, except those of the process.</param>
internal sealed record ServerReport(List<KeyValuePair<string, string>> Values, long Zxid, long SnapshotBytes, long JournalBytes)
{
    public long LeaderId { get; init; }

    public string LeaderHost { get; init; } = "";

    public ConnectionSummary[] Connections { get; init; } = [];

    public string this[string key] => Values.Find(value => value.Key == key).Value;

    public static bool IsNumber(string key) => key is not ("version" or "server_state" or "peer_state");
}

/// <summary>Takes reports on the event loop, one at a time, so that many HTTP requests cannot pile up in one turn.</summary>
internal sealed class ServerReports(QuorateMember member) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    public bool IsServing => MemberRunner.Of(member) is { IsServing: true } or { IsReadOnly: true };

    /// <summary>Returns null if the member does not serve clients.</summary>
    public async Task<ServerReport?> TakeAsync(bool withConnections, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            return IsServing ? await member.QueryAsync(m => Take(m, withConnections), cancellationToken) : null;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Changes nothing and uses no I/O interface, because the flight recorder does not see this query.</summary>
    private ServerReport? Take(Member running, bool withConnections)
    {
        if (!member.Frontends.Frontend.FourLetters.IsServing)
            return null;
        var frontend = member.Frontends.Frontend;
        var words = frontend.FourLetters;
        var leader = running.Sessions.Configuration.Find(running.Status.Leader);
        return new ServerReport(words.MonitorValues(), running.Sessions.LastZxid, words.SnapshotBytes, words.JournalBytes)
        {
            LeaderId = leader is null ? -1 : ServerLine.Of(leader).Id,
            LeaderHost = Address.Parse(leader?.Address ?? "", out _)?.Host ?? "",
            Connections = withConnections ? [.. frontend.Slots.OfType<ZooKeeperConnection>().Select(static c => c.Summary)] : [],
        };
    }
}

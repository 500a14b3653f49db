using System.Globalization;
using System.Text;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>
/// Fills disks by writing large nodes, bypassing the proxy, and tracks whether writes are rejected. The node count is limited so that a
/// small disk still holds two snapshots; otherwise the member could not recover.
/// </summary>
internal sealed class DiskFiller(ChaosWorkload world, IReadOnlyList<string> servers)
    : WorkloadClient(
        world,
        new ClientOptions
        {
            Servers = servers,
            SessionTimeoutMillis = 15_000,
            LongestPauseMillis = 100,
        }
    )
{
    private const int Bytes = 400_000;
    private const int MaxNodes = 60;
    private readonly byte[] _data = new byte[Bytes];
    private int _made;
    private int _turn;
    private long _nextAt;
    private bool _clearing;

    public long Refused { get; private set; }

    /// <summary>Gets whether the last write succeeded.</summary>
    public bool LastAccepted { get; private set; }

    public bool Cleared => _clearing && _made == 0;

    public void Clear() => _clearing = true;

    public override long Act(long now)
    {
        if (Client.State != ClientState.Connected || Client.Pending > 0 || Cleared)
            return Instant.Never;
        if (now < _nextAt)
            return _nextAt;
        if (_clearing)
            Client.Delete(Path(_made - 1), -1, 1);
        else if (_made < MaxNodes)
            Client.Create(Path(_made), _data, 0, 1);
        else
            Client.SetData(Path(_turn++ % MaxNodes), _data, -1, 1);
        return Instant.Never;
    }

    public override void OnState(ZooKeeperClient client, ClientState state) => LastAccepted = false;

    public override void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (Gone)
            return;
        LastAccepted = reply.Ok;
        if (reply.Op == OpCode.Create && (reply.Ok || reply.Error == ErrorCode.NodeExists))
            _made++;
        else if (reply.Op == OpCode.Delete && (reply.Ok || reply.Error == ErrorCode.NoNode))
            _made--;
        else if (!reply.Ok && reply.Error is not (ErrorCode.ConnectionLoss or ErrorCode.SessionExpired))
            Refused++;
        _nextAt = World.Now + (reply.Ok ? 0 : 20_000);
    }

    private static byte[] Path(int number) =>
        Encoding.UTF8.GetBytes(ChaosWorkload.Root + "/bulk/" + number.ToString(CultureInfo.InvariantCulture));
}

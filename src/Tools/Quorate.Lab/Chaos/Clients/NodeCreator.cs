using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>Creates the nodes that the other clients need, retrying as necessary. It bypasses the proxy.</summary>
internal sealed class NodeCreator(ChaosWorkload world, IReadOnlyList<string> servers)
    : WorkloadClient(
        world,
        new ClientOptions
        {
            Servers = servers,
            SessionTimeoutMillis = 10_000,
            LongestPauseMillis = 200,
        }
    )
{
    private const int Max = 200;
    private readonly Queue<(string Path, byte[] Data, Action? Done)> _wanted = new();
    private readonly Dictionary<long, (string Path, byte[] Data, Action? Done)> _asked = [];
    private long _tag;

    public bool Idle => _wanted.Count == 0 && _asked.Count == 0;

    public void Enqueue(string path, byte[] data, Action? done = null) => _wanted.Enqueue((path, data, done));

    public override long Act(long now)
    {
        while (Client.State == ClientState.Connected && _wanted.Count > 0 && _asked.Count < Max)
        {
            var wanted = _wanted.Dequeue();
            _asked.Add(++_tag, wanted);
            Client.Create(wanted.Path, wanted.Data, 0, _tag);
        }
        return Client.State != ClientState.Connected || _wanted.Count == 0 ? Instant.Never : now + 5_000;
    }

    public override void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_asked.Remove(reply.Tag, out var asked))
            return;
        if (reply.Ok || reply.Error == ErrorCode.NodeExists)
            asked.Done?.Invoke();
        else
            _wanted.Enqueue(asked);
    }
}

using Quorate.Simulation.ZooKeeperClients;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>
/// The base class of the chaos clients. Each has one session of the simulator's deterministic ZooKeeper client, and runs on the clients'
/// event loop.
/// </summary>
internal abstract class WorkloadClient : IClientListener
{
    protected WorkloadClient(ChaosWorkload world, ClientOptions options)
    {
        World = world;
        Client = new ZooKeeperClient(world.Network, options, this);
    }

    public ZooKeeperClient Client { get; }

    /// <summary>Gets whether the client has closed or abandoned its session.</summary>
    public bool Gone { get; protected set; }

    protected ChaosWorkload World { get; }

    /// <summary>Sends the requests that are due, and returns the time at which to call it again.</summary>
    public virtual long Act(long now) => Instant.Never;

    public virtual void OnState(ZooKeeperClient client, ClientState state) { }

    public abstract void OnReply(ZooKeeperClient client, in ClientReply reply);

    public virtual void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid) { }

    public void Leave(bool orderly)
    {
        Gone = true;
        if (orderly)
            Client.Close();
        else
            Client.Abandon();
    }
}

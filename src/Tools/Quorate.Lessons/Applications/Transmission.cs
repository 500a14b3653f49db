using Quorate.Lessons.Runs;

namespace Quorate.Lessons.Applications;

/// <summary>Shows a call or a reply. As in a real session, a lost one is sent again, and a duplicate has no effect.</summary>
/// <param name="ends">Returns the current sender and receiver, which change when a client moves to another member.</param>
internal sealed class Transmission(SimulatedCluster simulation, MessageContent content, Func<(Participant From, Participant To)> ends)
{
    private const long ResendMicros = 200_000;

    private long? _sentAt;
    private bool _hasArrived;

    /// <summary>Gets what happens at the receiver when the message first arrives.</summary>
    public Action? OnArrival { get; init; }

    private Network Network => simulation.Cluster.Network;

    /// <summary>Sends the message if that is due, and returns whether it has arrived.</summary>
    public bool Poll()
    {
        if (_hasArrived)
            return true;
        var (from, to) = ends();
        if (from.IsUp && (_sentAt is null || (IsLost && Network.Reaches(from, to))))
        {
            _sentAt = simulation.Cluster.Micros;
            Network.Send(from, to, content, Arrive);
        }
        return false;
    }

    private bool IsLost => simulation.Cluster.Micros >= _sentAt + ResendMicros && !Network.InFlight.Exists(p => p.Deliver.Target == this);

    private void Arrive()
    {
        if (_hasArrived)
            return;
        _hasArrived = true;
        OnArrival?.Invoke();
        simulation.Tick();
    }
}

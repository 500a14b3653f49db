using Quorate.Client.Core;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed.Queues;

/// <summary>A caller that waits at a barrier for three participants, and gives up after a timeout.</summary>
internal sealed class BarrierUser(ServedWorld world, TypedClient client, ulong seed) : Worker(world, client, seed)
{
    public const int Participants = 3;
    public static readonly byte[] Gate = "gate"u8.ToArray();

    private Arrival? _arrival;

    protected override bool HasFinished => true;

    protected override void Ask()
    {
        _arrival = new Arrival(this, World.NextOrder()) { IsUnrepeatable = true, WaitsIndefinitely = WaitsIndefinitely };
        Wait(Random.Chance(0.3) ? Random.Below(5_000) : Random.Below(3_000_000));
        Client.Enter(_arrival);
    }

    protected override void SendFinalRequest()
    {
        // There is no final request, because the last participants would wait forever.
    }

    protected override void OnTimeout()
    {
        if (_arrival is not { } arrival)
            return;
        Client.Core.Waiters.Leave(arrival);
        End(arrival);
    }

    /// <summary>Ends an arrival whose outcome is unknown.</summary>
    private void End(Arrival arrival)
    {
        if (arrival != _arrival)
            return;
        _arrival = null;
        Work.Barrier.OnAbandoned();
        Over();
    }

    /// <summary>One arrival at the barrier.</summary>
    private sealed class Arrival(BarrierUser user, long called) : Waiter(PrimitiveKind.Barrier, Gate)
    {
        protected internal override void WriteJoin(ByteWriter into, string client) => into.Int32(Participants);

        protected internal override void OnGranted()
        {
            user.Client.TraceLine($"goes on in phase 0x{Token:x}");
            if (user._arrival != this)
                return;
            user._arrival = null;
            user.Work.Barrier.OnReleased(Token, called, user.World.NextOrder());
            user.Client.Core.Waiters.Leave(this);
            user.Over();
        }

        protected internal override void OnEnded(WaitFailure end, string reason)
        {
            if (end == WaitFailure.Invalid)
                throw new BreachException("AnswersFit", $"a client may not arrive at the barrier: {reason}");
            user.End(this);
        }

        protected internal override void OnLost() => user.End(this);

        protected internal override void OnUnavailable(string reason) => user.End(this);
    }
}

/// <summary>
/// Checks Together for a barrier: everyone released in a phase arrived before the first was released, and their number equals the
/// participant count, although some may not have been notified.
/// </summary>
internal sealed class BarrierChecker(WorkStats stats)
{
    private readonly SortedDictionary<long, List<(long Called, long Returned)>> _phases = [];

    public void OnReleased(long phase, long called, long returned)
    {
        if (!_phases.TryGetValue(phase, out var those))
            _phases.Add(phase, those = []);
        those.Add((called, returned));
        stats.Together++;
        if (those.Count > BarrierUser.Participants || those.Exists(t => t.Returned < called))
            throw new BreachException(
                "Together",
                $"{those.Count} participants passed in phase 0x{phase:x}: too many, or one passed before the last arrived"
            );
    }

    /// <summary>Records that a participant gave up or lost its session. The barrier may have counted it.</summary>
    public void OnAbandoned() => stats.Alone++;

    public void Check()
    {
        long missing = _phases.Values.Sum(static those => BarrierUser.Participants - those.Count);
        if (missing > stats.Alone)
            throw new BreachException("Together", $"the barrier's phases lack {missing} participants, but only {stats.Alone} gave up");
    }
}

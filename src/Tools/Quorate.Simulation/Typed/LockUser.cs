using Quorate.Simulation.Served;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A caller that performs one lock operation at a time: acquire with or without a timeout, try to acquire, or query the holder. It holds
/// each granted lock for a while and then releases it.
/// </summary>
internal sealed class LockUser(ServedWorld world, TypedClient client, ulong seed) : ITypedUser
{
    private Prng _prng = new(seed);
    private SimLockRequest? _wanted;
    private int _nextFinal = -1;

    public bool Done => _wanted is null && _nextFinal >= ServedPlan.Locks;

    public override string ToString() => _wanted?.ToString() ?? (Done ? "done" : "thinks");

    public long ActsAt { get; private set; }

    public void Act(Instant now)
    {
        if (now.Micros < ActsAt)
            return;
        ActsAt = Instant.Never;
        if (_wanted is not null)
            Release();
        else if (_nextFinal >= 0 && !Done)
        {
            Want(_nextFinal, Instant.Never, _prng.Below(2_000));
            if (_prng.Chance(0.2))
                ActsAt = now.Micros + _prng.Below(10_000); // sometimes cancels and retries
        }
        else if (world.Loaded)
            Ask(now);
        else
            Think();
    }

    /// <summary>Switches to acquiring each lock once more, without a timeout.</summary>
    public void Finish()
    {
        _nextFinal = 0;
        if (_wanted is null or { IsHeld: true })
            ActsAt = client.Now.Micros;
    }

    public void Vanish() => _wanted?.Vanish();

    public void Granted(SimLockRequest wanted)
    {
        if (wanted != _wanted)
            return;
        ActsAt = client.Now.Micros + (_nextFinal < 0 ? wanted.HoldMicros : Math.Min(wanted.HoldMicros, 10_000)); // many wait at the end
        if (_nextFinal >= 0)
            _nextFinal++;
    }

    /// <summary>Called when a request has failed or its lock was lost.</summary>
    public void Over(SimLockRequest wanted)
    {
        if (wanted != _wanted)
            return;
        _wanted = null;
        Think();
    }

    private void Release()
    {
        var wanted = _wanted!;
        _wanted = null;
        Think();
        wanted.Release();
    }

    private void Think() =>
        ActsAt = Done ? Instant.Never : client.Now.Micros + 1 + _prng.Below(_nextFinal >= 0 ? 2_000 : world.Plan.ThinkMicros);

    private void Ask(Instant now)
    {
        Think();
        if (client.Draw() is not { } own)
            return;
        _prng = own;
        int line = (int)_prng.Below(ServedPlan.Locks);
        long hold = _nextFinal < 0 && _prng.Chance(0.2) ? _prng.Below(world.Plan.LongestRest) : _prng.Below(60_000);
        switch (_prng.Below(10))
        {
            case < 4:
                Want(line, Instant.Never, hold);
                break;
            case < 6:
                Want(line, now.Micros + 1 + _prng.Below(2_000_000), hold);
                break;
            case < 7:
                // Cancel at a random moment: before the Join is sent, before it is answered, or together with the grant.
                Want(line, Instant.Never, hold);
                ActsAt = now.Micros + _prng.Below(_prng.Chance(0.5) ? 3_000 : 500_000);
                break;
            case < 9:
                Want(line, 0, hold);
                break;
            default:
                client.Core.Queries.Submit(new HolderQuery(world, line));
                break;
        }
    }

    private void Want(int line, long until, long hold)
    {
        ActsAt = Instant.Never;
        _wanted = new SimLockRequest(world, client, this, line)
        {
            WaitDeadline = until,
            HoldMicros = hold,
            WaitsIndefinitely = _nextFinal >= 0 || _prng.Chance(0.5),
        };
        client.Enter(_wanted);
    }
}

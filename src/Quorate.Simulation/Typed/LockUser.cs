using Quorate.Simulation.Served;

namespace Quorate.Simulation.Typed;

/// <summary>
/// A caller that performs one lock operation at a time: acquire with or without a timeout, try to acquire, or query the holder. It holds
/// each granted lock for a while and then releases it.
/// </summary>
internal sealed class LockUser : ITypedUser
{
    private readonly ServedWorld _world;
    private readonly TypedClient _client;
    private Prng _prng;
    private SimLockRequest? _wanted;
    private int _nextFinal = -1;

    public LockUser(ServedWorld world, TypedClient client, ulong seed)
    {
        _world = world;
        _client = client;
        _prng = new Prng(seed);
    }

    /// <summary>After healing it had every lock once more, and wants nothing.</summary>
    public bool Done => _wanted is null && _nextFinal >= ServedPlan.Locks;

    public override string ToString() => _wanted?.ToString() ?? (Done ? "done" : "thinks");

    /// <summary>When it will do something next, by its machine's monotone clock.</summary>
    public long ActsAt { get; private set; }

    /// <summary>Does what is due.</summary>
    public void Act(Instant now)
    {
        if (now.Micros < ActsAt) return;
        ActsAt = Instant.Never;
        if (_wanted is not null) Release();
        else if (_nextFinal >= 0 && !Done)
        {
            Want(_nextFinal, Instant.Never, _prng.Below(2_000));
            if (_prng.Chance(0.2)) ActsAt = now.Micros + _prng.Below(10_000); // it gives up once more, and nobody waits for that
        }
        else if (_world.Loaded) Ask(now);
        else Think();
    }

    /// <summary>From now on each lock once, however long it takes.</summary>
    public void Finish()
    {
        _nextFinal = 0;
        if (_wanted is null or { IsHeld: true }) ActsAt = _client.Now.Micros;
    }

    /// <summary>Its process is gone.</summary>
    public void Vanish() => _wanted?.Vanish();

    public void Verify()
    {
        // The world counts what everybody was given.
    }

    /// <summary>It was given what it wanted.</summary>
    public void Granted(SimLockRequest wanted)
    {
        if (wanted != _wanted) return;
        ActsAt = _client.Now.Micros + (_nextFinal < 0 ? wanted.HoldMicros : Math.Min(wanted.HoldMicros, 10_000)); // many wait at the end
        if (_nextFinal >= 0) _nextFinal++;
    }

    /// <summary>It came to nothing, or is lost: the next thing after a thought.</summary>
    public void Over(SimLockRequest wanted)
    {
        if (wanted != _wanted) return;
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
        ActsAt = Done ? Instant.Never : _client.Now.Micros + 1 + _prng.Below(_nextFinal >= 0 ? 2_000 : _world.Plan.ThinkMicros);

    private void Ask(Instant now)
    {
        Think();
        if (_client.Draw() is not { } own) return;
        _prng = own;
        int line = (int)_prng.Below(ServedPlan.Locks);
        long hold = _nextFinal < 0 && _prng.Chance(0.2) ? _prng.Below(_world.Plan.LongestRest) : _prng.Below(60_000);
        switch (_prng.Below(10))
        {
            case < 4:
                Want(line, Instant.Never, hold);
                break;
            case < 6:
                Want(line, now.Micros + 1 + _prng.Below(2_000_000), hold);
                break;
            case < 7:
                // Its caller cancels it at whatever moment: before the Join left, before it was answered, together with the grant.
                Want(line, Instant.Never, hold);
                ActsAt = now.Micros + _prng.Below(_prng.Chance(0.5) ? 3_000 : 500_000);
                break;
            case < 9:
                Want(line, 0, hold);
                break;
            default:
                _client.Core.Queries.Submit(new HolderQuery(_world, line));
                break;
        }
    }

    private void Want(int line, long until, long hold)
    {
        ActsAt = Instant.Never;
        _wanted = new SimLockRequest(_world, _client, this, line)
        {
            WaitDeadline = until, HoldMicros = hold, WaitsIndefinitely = _nextFinal >= 0 || _prng.Chance(0.5),
        };
        _client.Enter(_wanted);
    }
}

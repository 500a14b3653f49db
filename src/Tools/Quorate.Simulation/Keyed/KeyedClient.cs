using Quorate.Client;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Keyed;

/// <summary>
/// A machine whose callers use groups partitioned by key concurrently, on the real client core. After healing it must write a key, list the
/// whole map, and see the final state through its follow.
/// </summary>
internal sealed class KeyedClient : IServedClient
{
    /// <summary>Some seeds leave little time between faults, so each caller continues for a few turns.</summary>
    private const int TurnsAfterHealing = 5;

    private readonly ServedWorld _world;
    private readonly ScriptedCaller _caller;
    private readonly KeyFollower _follower;
    private Prng _draws;
    private int _turn;
    private bool _isFinishing,
        _hasFinished,
        _isGone;

    public KeyedClient(ServedWorld world, KeyedGroups groups, int number, SimClock clock, ulong seed)
    {
        (_world, Number, _draws) = (world, number, new Prng(seed));
        _caller = new ScriptedCaller(world.Fabric, world.ClientAddresses, clock, "c" + number, seed)
        {
            SessionMillis = world.Plan.SessionMillis,
            SharesConnections = world.SharesConnections,
        };
        var router = new KeyRouter(_caller, KeyedGroups.Durable);
        var (writer, lister) = (new KeyWriter(world, groups, router, number), new KeyLister(world, groups, router, number));
        _follower = new KeyFollower(groups, router, number);
        long think = 10_000 + (world.Plan.ThinkMicros / 2);
        var load = ScriptedCaller.Together(
            Repeat(router, think, writer.Act),
            Repeat(router, think, writer.Act),
            Repeat(router, 4 * think, lister.Act),
            Repeat(router, 4 * think, new StrayUser(groups, router, lister).Act),
            Repeat(router, 4 * think, new KeyFenceUser(router, groups.DurableTokens, groups.Stats).Act)
        );

        // The volatile group may be restarting for a long time, so the client does not wait for its user.
        var cache = new KeyRouter(_caller, KeyedGroups.Volatile);
        var cacheUser = groups.HasVolatile
            ? Repeat(cache, 4 * think, new KeyFenceUser(cache, groups.VolatileTokens, groups.Stats).Act)
            : [];
        _caller.Run(ScriptedCaller.Together(load.Concat(FinalRequests(router, writer, lister)), Follow(router), cacheUser));
    }

    public int Number { get; }
    public SimNetwork Network => _caller.Network;
    public SimClock Clock => _caller.Clock;
    public string Server => _caller.CoreOf(0).Server;
    public bool Done => _isGone || (_hasFinished && _follower.IsCurrent);
    public string Status =>
        _isGone ? "gone"
        : !_hasFinished ? "has requests left"
        : Done ? "done"
        : "follows an outdated state";

    public void Finish() => _isFinishing = true;

    public void Vanish()
    {
        (_isGone, _caller.PausedUntil) = (true, Instant.Never);
        if (_draws.Chance(0.5))
            Network.Kill();
        else
            Network.PowerCut();
    }

    public bool Sleep(long micros)
    {
        if (Done)
            return false;
        _caller.PausedUntil = _world.Schedule.NowMicros + micros;
        return true;
    }

    /// <summary>Does nothing, because <see cref="Done"/> includes the final checks.</summary>
    public void Verify() { }

    public void CloseSession()
    {
        if (!_isGone)
            _caller.Close();
    }

    private IEnumerable<Step> Repeat(KeyRouter router, long thinkMicros, Func<Prng, IEnumerable<Step>> act)
    {
        var own = new Prng(_draws.Next());
        for (int left = TurnsAfterHealing; !_isFinishing || left-- > 0; )
        {
            yield return _caller.Pause(1 + own.Below(2 * thinkMicros));
            var random = new Prng(own.Next());
            if (!_world.Asks(Number, ++_turn))
                continue;
            foreach (var step in router.LookUp())
                yield return step;
            foreach (var step in act(random))
                yield return step;
        }
    }

    private IEnumerable<Step> Follow(KeyRouter router)
    {
        var own = new Prng(_draws.Next());
        while (true)
        {
            foreach (var step in router.LookUp())
                yield return step;
            foreach (var step in _follower.Act(new Prng(own.Next())))
                yield return step;
            yield return _caller.Pause(KeyRouter.RetryMicros);
        }
    }

    private IEnumerable<Step> FinalRequests(KeyRouter router, KeyWriter writer, KeyLister lister)
    {
        foreach (var step in router.LookUp())
            yield return step;
        for (int before = writer.Acknowledged; writer.Acknowledged == before; )
            foreach (var step in writer.Set(Number % KeyedRows.Keys.Length).Append(_caller.Pause(KeyRouter.RetryMicros)))
                yield return step;
        for (int before = lister.Completed; lister.Completed == before; )
            foreach (var step in lister.List(router.Partitions, KeyRange.All).Append(_caller.Pause(KeyRouter.RetryMicros)))
                yield return step;
        _hasFinished = true;
    }
}

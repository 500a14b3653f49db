using System.Text;
using Quorate.Primitives.Maps;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>
/// Instances of an application that share a token bucket and a cache with a size limit, while the faults continue:
/// <code>
/// TokensExact         The instances together get no more tokens than the bucket has gained (primitives.md §18).
/// InvalidationKept    A tag's marker is never read with a time before an acknowledged invalidation (primitives.md §17).
/// </code>
/// </summary>
internal sealed class AdapterUsers
{
    private const int Instances = 2;
    private const int MinRounds = 40;
    private const long CacheBytes = 2_000;
    private static readonly byte[] s_buckets = "rate-limiters"u8.ToArray();
    private static readonly byte[] s_cache = "cache"u8.ToArray();

    private readonly ServedWorld _world;
    private readonly TokenBucket _bucket = new(Limit: 10, TokensPerPeriod: 1, PeriodTicks: 50 * TimeSpan.TicksPerMillisecond);
    private readonly List<ScriptedCaller> _callers = [];
    private readonly long[] _invalidatedAt = new long[12];
    private readonly long _beganTicks;
    private Prng _prng;
    private long _taken;

    public AdapterUsers(ServedWorld world, Func<SimClock> newClock)
    {
        (_world, _prng) = (world, new Prng(world.NextSeed()));
        _beganTicks = NowTicks;
        for (int i = 0; i < Instances; i++)
        {
            var caller = new ScriptedCaller(world.Fabric, world.ClientAddresses, newClock(), $"instance {i}", world.NextSeed())
            {
                SessionMillis = world.Plan.SessionMillis,
            };
            _callers.Add(caller);
            caller.Run(Rounds(caller));
        }
    }

    public bool IsDone => _callers.TrueForAll(static caller => caller.IsDone);

    private long NowTicks => _world.Schedule.NowMicros * TimeSpan.TicksPerMicrosecond;

    public void Close() => _callers.ForEach(static caller => caller.Close());

    private IEnumerable<Step> Rounds(ScriptedCaller caller)
    {
        for (int round = 0; _world.Loaded || round < MinRounds; round++)
        {
            foreach (var step in ScriptedCaller.Together(TakeTokens(caller), Invalidate(caller), ReadMarker(caller)))
                yield return step;
            yield return caller.Pause(_prng.Below(20_000));
        }
    }

    private IEnumerable<Step> TakeTokens(ScriptedCaller caller)
    {
        var request = new TokenRequest(1 + _prng.Below(3), [1, 2], Ahead: 2);
        long now = NowTicks;
        var result = Set(caller, s_buckets, DataOperation.TakeTokens, "api"u8.ToArray(), [], w =>
        {
            _bucket.Write(w);
            w.Int64(now);
            request.Write(w);
        });
        yield return result.IsOver;
        _taken += result.IsDone ? new ByteReader(result.Rest).Int64() : 0;
        long gained = _bucket.Limit + (NowTicks - _beganTicks) / _bucket.PeriodTicks * _bucket.TokensPerPeriod;
        if (_taken > gained)
            throw new BreachException("TokensExact", $"{_taken} tokens were taken from a bucket that has gained {gained}");
    }

    /// <summary>Each tag has one writer, and an unanswered write belongs to a lost session, so a marker's time only increases.</summary>
    private IEnumerable<Step> Invalidate(ScriptedCaller caller)
    {
        int tag = (int)_prng.Below(_invalidatedAt.Length / Instances) * Instances + _callers.IndexOf(caller);
        long now = NowTicks;
        var marker = Set(caller, s_cache, DataOperation.SetBounded, MarkerOf(tag), BitConverter.GetBytes(now), w => w.Int64(CacheBytes));
        var entry = Set(caller, s_cache, DataOperation.SetBounded, MapChange.KeyOf(now), new byte[50], w => w.Int64(CacheBytes));
        yield return ScriptedCaller.All([marker, entry]);
        if (marker.IsDone)
            _invalidatedAt[tag] = now;
    }

    private IEnumerable<Step> ReadMarker(ScriptedCaller caller)
    {
        int tag = (int)_prng.Below(_invalidatedAt.Length);
        long acknowledged = _invalidatedAt[tag];
        var read = caller.Read(0, s_cache, DataOperation.Get, w => w.Sized(MarkerOf(tag)));
        yield return read.IsOver;
        long seen = read.IsDone ? BitConverter.ToInt64(read.Rest, read.Rest.Length - sizeof(long)) : 0;
        if (read.Code is AnswerCode.Done or AnswerCode.No && seen < acknowledged)
            throw new BreachException("InvalidationKept", $"tag {tag} was invalidated at {acknowledged}, but its marker shows {seen}");
    }

    private static byte[] MarkerOf(int tag) => [.. TagMarkers.Prefix, .. Encoding.UTF8.GetBytes($"{tag}")];

    private static CallResult Set(
        ScriptedCaller caller,
        byte[] map,
        DataOperation operation,
        byte[] key,
        byte[] value,
        Action<ByteWriter> rest
    ) => caller.Do(0, PrimitiveKind.Map, map, (byte)operation, w =>
        {
            MapChange.Write(w, [new(DataAction.Set, key, value)]);
            rest(w);
        });
}

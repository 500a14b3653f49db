using Quorate.Primitives;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Clients that write and compete for a lock before, during and after the recovery of a partition.
/// <code>
/// FencingGrows        Every token is higher than all earlier ones, including those that only the lost members knew.
/// LockExclusion       The lock is not granted while another client may consider it held, by its own clock.
/// RecoveryKeepsCopy   Every replica ends with each write that a surviving voter had before the loss, and each one acknowledged later.
/// </code>
/// </summary>
internal sealed class RecoveryWitness
{
    private static readonly byte[] s_map = "orders"u8.ToArray(),
        s_lock = "night"u8.ToArray();
    private readonly GroupCluster _cluster;
    private readonly int _partition;
    private readonly List<long> _acknowledged = [];
    private readonly Dictionary<SimMember, int> _applied = [];
    private Func<bool>? _isHeld;
    private long _lastToken;
    private int _grants,
        _resumedAtGrants = int.MaxValue,
        _resumedAtWrites;

    public RecoveryWitness(GroupCluster cluster, int partition)
    {
        (_cluster, _partition) = (cluster, partition);
        var (writer, first, second) = (cluster.NewCaller("writer"), cluster.NewCaller("first"), cluster.NewCaller("second"));
        writer.Run(Write(writer));
        first.Run(Lock(first));
        second.Run(Lock(second));
    }

    /// <summary>Gets a value indicating whether writes and grants continue after the recovery.</summary>
    public bool HasResumed => _grants >= _resumedAtGrants && _acknowledged.Count >= _resumedAtWrites;

    /// <summary>Records what a member has applied before the loss.</summary>
    public void RememberCopy(SimMember member)
    {
        var space = ((PartitionStateMachine)member.Member.Groups!.Find(_partition)!.Sessions.Machine).Store;
        _applied[member] = _acknowledged.TakeWhile(key => Has(space, key)).Count();
    }

    /// <summary>Forgets the writes that the recovered copy does not have.</summary>
    public void Expect(SimMember member, RowStore copy)
    {
        int kept = _acknowledged.TakeWhile(key => Has(copy, key)).Count();
        if (kept < _applied[member])
            throw new BreachException("RecoveryKeepsCopy", $"n{member.Number} had applied {_applied[member]} writes, and recovers {kept}");
        _acknowledged.RemoveRange(kept, _acknowledged.Count - kept);
        ExpectProgress();
    }

    /// <summary>Starts counting for <see cref="HasResumed"/>.</summary>
    public void ExpectProgress() => (_resumedAtGrants, _resumedAtWrites) = (_grants + 3, _acknowledged.Count + 3);

    public void Check()
    {
        long[] expected = [.. _acknowledged];
        _cluster.Run(500_000);
        foreach (var member in _cluster.Members.Where(static m => m.Alive))
        {
            if (member.Member.Groups!.Find(_partition)?.Sessions is not { Serving: true, Machine: PartitionStateMachine machine })
                continue;
            if (Array.Find(expected, key => !Has(machine.Store, key)) is > 0 and var missing)
                throw new BreachException("RecoveryKeepsCopy", $"n{member.Number} lacks write {missing}");
        }
    }

    private static bool Has(RowStore space, long key) => space.TryGetRow(PrimitiveKind.Map, s_map, MapChange.KeyOf(key), out _);

    private IEnumerable<Step> Write(ScriptedCaller caller)
    {
        for (long key = 1; ; key++)
        {
            var result = caller.Change(_partition, s_map, new MapChange(DataAction.Set, MapChange.KeyOf(key), new byte[200]));
            yield return result.IsOver;
            if (result.IsDone)
                _acknowledged.Add(key);
            yield return caller.Pause(20_000);
        }
    }

    private IEnumerable<Step> Lock(ScriptedCaller caller)
    {
        var core = caller.CoreOf(_partition);
        while (true)
        {
            var grant = caller.TryLock(_partition, s_lock);
            yield return grant.IsOver;
            if (grant.IsDone)
            {
                long session = core.SessionId;
                OnGranted(new ByteReader(grant.Rest).Int64());
                _isHeld = () => core.SessionId == session && core.LostAt != Instant.Never && caller.Now.Micros < core.LostAt;
                yield return caller.Pause(100_000);
                if (core.SessionId != session)
                    continue;
                _isHeld = null;
                yield return caller.Unlock(_partition, s_lock, grant).IsOver;
            }
            yield return caller.Pause(30_000);
        }
    }

    private void OnGranted(long token)
    {
        if (token <= _lastToken)
            throw new BreachException("FencingGrows", $"token 0x{token:x} is issued after 0x{_lastToken:x}");
        if (_isHeld?.Invoke() == true)
            throw new BreachException("LockExclusion", $"0x{token:x} is granted while 0x{_lastToken:x} is held");
        _lastToken = token;
        _grants++;
    }
}

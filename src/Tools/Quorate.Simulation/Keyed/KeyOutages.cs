using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Keyed;

/// <summary>Causes two outages that random faults seldom last long enough for. Each runs after the other faults have ended.</summary>
internal sealed class KeyOutages(ServedWorld world, KeyedGroups groups, ScriptedCaller caller)
{
    private const string Single = "single";

    /// <summary>The time in which the root loses its leader, and the time in which the remaining partition must then answer.</summary>
    private const long SettleMicros = 1_500_000,
        AnswerMicros = 4_000_000;

    /// <summary>Checks FenceEverywhere in partitions that have restarted without their marks, before any holder marks them again.</summary>
    public void LoseVolatileGroup(Action restartAll)
    {
        var router = new KeyRouter(caller, KeyedGroups.Volatile);
        var user = new KeyFenceUser(router, groups.VolatileTokens, groups.Stats);
        Run("MemoryServes", Hold(router, user).Concat(Hold(router, user)).Concat(user.Release()));
        var lost = router.Partitions;
        restartAll();
        groups.Await("MemoryBeginsAnew", () => groups.Find(KeyedGroups.Volatile)?.Partitions.All(p => !lost.Contains(p.Number)) == true);
        router = new KeyRouter(caller, KeyedGroups.Volatile);
        user = new KeyFenceUser(router, groups.VolatileTokens, groups.Stats);
        Run("MemoryServesAgain", UseEverywhere(router, user, groups.VolatileTokens[^2]).Concat(Hold(router, user)));
    }

    /// <summary>Checks Independent in a group with one replica per partition, by pausing all members except that of one key.</summary>
    public void LeaveOnePartition(IReadOnlyList<SimMember> members)
    {
        groups.Create(Single, "raft", partitions: 3, replicas: 1);
        var router = new KeyRouter(caller, Single);
        var user = new KeyFenceUser(router, new PassedTokens(Single), groups.Stats);
        Run("Progress", Hold(router, user));
        var replicas = groups.Find(Single)!.Partitions.First(p => p.Number == router.PartitionOf(0)).Present;
        foreach (var member in members.Where(m => replicas.Find(new ReplicaId((byte)m.Number)) is null))
            member.PausedUntil = world.Schedule.NowMicros + SettleMicros + AnswerMicros;
        long end = world.Schedule.NowMicros + SettleMicros + AnswerMicros;
        world.Schedule.RunFor(SettleMicros);
        foreach (bool writes in new[] { true, false })
        {
            caller.Run(UseUntil(AnswerCode.Done, router, user, 0, user.MarkedToken, writes));
            groups.Await("Independent", () => caller.IsDone, end - world.Schedule.NowMicros - KeyRouter.RetryMicros);
            groups.Stats.ServedAlone++;
        }
        world.Schedule.RunFor(end - world.Schedule.NowMicros + SettleMicros);
    }

    private void Run(string promise, IEnumerable<Step> script)
    {
        caller.Run(script);
        groups.Await(promise, () => caller.IsDone);
    }

    /// <summary>Takes new grants until a write passes with one of them.</summary>
    private IEnumerable<Step> Hold(KeyRouter router, KeyFenceUser user)
    {
        while (true)
        {
            foreach (var step in user.Release().Concat(router.LookUp()).Concat(user.Acquire()))
                yield return step;
            if (user.MarkedToken != 0)
            {
                foreach (var step in user.Use(0, user.MarkedToken, writes: true))
                    yield return step;
                if (user.LastAnswer == AnswerCode.Done)
                    yield break;
            }
            yield return caller.Pause(KeyRouter.RetryMicros);
        }
    }

    private IEnumerable<Step> UseEverywhere(KeyRouter router, KeyFenceUser user, long staleToken)
    {
        foreach (var step in router.LookUp())
            yield return step;
        foreach (int row in Enumerable.Range(0, KeyedRows.Keys.Length).DistinctBy(router.PartitionOf))
        {
            foreach (var step in UseUntil(AnswerCode.Fenced, router, user, row, staleToken, writes: row == 0))
                yield return step;
            groups.Stats.RefusedAfterLoss++;
        }
    }

    private IEnumerable<Step> UseUntil(AnswerCode answer, KeyRouter router, KeyFenceUser user, int row, long token, bool writes)
    {
        while (true)
        {
            foreach (var step in router.LookUp().Concat(user.Use(row, token, writes)))
                yield return step;
            if (user.LastAnswer == answer)
                yield break;
            yield return caller.Pause(KeyRouter.RetryMicros);
        }
    }
}

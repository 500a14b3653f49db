using Quorate.Client.Core;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// Follows ranges of a map with the client's core at three members, while connections are cut between frames, members lag, and few recent
/// changes are kept. Every reported state must have existed, and every change must arrive once and in order.
/// </summary>
[Trait("Tier", "Slow")]
public class FollowModelTests
{
    private const int Keys = 12;

    [Fact]
    public void A_follow_reports_only_states_that_existed()
    {
        int cuts = 0,
            lists = 0;
        int seeds = (int)Amounts.Of(9, 30);
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var (cut, listed) = Run(seed);
            cuts += cut;
            lists += listed;
        }
        Assert.True(cuts > 10 * seeds, $"{cuts} connections were cut");
        Assert.True(lists > 10 * seeds / 3, $"ranges were listed {lists} times");
    }

    private static (int CutProbability, int Lists) Run(ulong seed)
    {
        var random = new Prng(seed);
        var limits = new ServingLimits { MaxAheadBytes = random.Chance(0.5) ? 400 : Limits.MaxAheadBytes };
        var cluster = new TypedCluster(3, limits, recentBytes: 512 << (int)random.Below(6), turnWork: 256L << (5 * (int)(seed % 3)));
        var history = new MapHistory(cluster[1]);
        var client = new CuttingClient(cluster, random.Next()) { CutProbability = 0.02 + (0.1 * random.Below(3)) };
        RecordingFollow[] follows = [new("", ""), new("k03", "k08"), new("k05", "k05\0")];
        var writers = cluster.Members.Select(m => cluster.Connect(m)).ToArray();
        long[] numbers = new long[writers.Length];
        for (int i = 0; i < Keys; i += 2)
            writers[0].Changed(++numbers[0], "M", ($"k{i:D2}", "old"));
        foreach (var follow in follows)
            client.Core.Follows.Begin(follow);

        for (int step = 0; step < 150; step++)
        {
            int writer = (int)random.Below(writers.Length);
            var changes = new SortedDictionary<string, string?>(StringComparer.Ordinal);
            for (long left = 1 + random.Below(random.Chance(0.2) ? Keys : 2); left > 0; left--)
                changes[$"k{random.Below(Keys):D2}"] = random.Chance(0.3) ? null : $"{step}";
            writers[writer].Change(++numbers[writer], "M", [.. changes.Select(c => (c.Key, c.Value))]);
            if (random.Chance(0.2))
                client.Core.Queries.Submit(new Idle());
            var other = follows[random.Below(follows.Length)];
            if (random.Chance(0.1))
                client.Core.Follows.Pause(other);
            else if (random.Chance(0.3))
                client.Core.Follows.Resume(other);
            if (random.Chance(0.1))
                Lag(cluster, ref random);
            cluster.Network.Run(random.Below(12));
        }
        client.CutProbability = 0;
        foreach (var follow in follows)
            client.Core.Follows.Resume(follow);
        cluster.Network.Run(2_000);
        foreach (var follow in follows)
            AssertMatchesHistory(seed, follow, history);
        return (client.CutCount, follows.Sum(f => f.ListNumber));
    }

    /// <summary>Delays the leader's messages to a follower for a moment, during which the follower continues to serve.</summary>
    private static void Lag(TypedCluster cluster, ref Prng random)
    {
        var follower = cluster.Members[(int)random.Below(cluster.Members.Count)];
        if (follower == cluster.Leader)
            return;
        cluster.Network.Hold(cluster.Leader.Peers, follower.Peers);
        cluster.Network.Run(random.Below(60));
        cluster.Network.Release(cluster.Leader.Peers, follower.Peers);
    }

    private static void AssertMatchesHistory(ulong seed, RecordingFollow follow, MapHistory history)
    {
        var (from, to) = follow.Range;
        string context = $"seed {seed}, {from}..{to}: ";
        Assert.True(follow.Errors.Count == 0, context + string.Join("; ", follow.Errors));
        foreach (var (version, rows) in follow.ConsistentStates)
            Assert.True(
                rows == history.At(version, from, to),
                $"{context}at {version} the follow reported [{rows}], but the state was [{history.At(version, from, to)}]"
            );
        Assert.Equal(history.At(long.MaxValue, from, to), follow.ConsistentStates[^1].Rows);
    }

    /// <summary>Sends an unrelated query, whose reply shows up to which version the member has sent changes.</summary>
    private sealed class Idle() : Query(PrimitiveKind.Lock, "L"u8.ToArray(), (byte)WaitQueueOperation.Holders)
    {
        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Assert.Equal(AnswerCode.Done, code);

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }
}

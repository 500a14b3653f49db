using Quorate.Client.Core;
using Quorate.Runtime.Frontends;
using Quorate.Typed.Tests.Ground;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>
/// The client's core follows parts of a map at three members, while its connection is cut between any two frames, members fall behind, and
/// remember little. Whatever it is told must be what was there, and every change comes once and in order.
/// </summary>
public class FollowModelTests
{
    private const int Keys = 12;

    [Fact]
    public void Whatever_happens_a_follower_sees_the_states_that_there_were()
    {
        int cuts = 0,
            lists = 0;
        for (ulong seed = 1; seed <= 30; seed++)
        {
            var (cut, listed) = Run(seed);
            cuts += cut;
            lists += listed;
        }
        Assert.True(cuts > 300, $"{cuts} connections were cut");
        Assert.True(lists > 100, $"{lists} lists were made");
    }

    private static (int Cuts, int Lists) Run(ulong seed)
    {
        var chance = new Prng(seed);
        var limits = new ServingLimits { MaxAheadBytes = chance.Chance(0.5) ? 400 : Limits.MaxAheadBytes };
        var stage = new TypedStage(3, limits, recentBytes: 512 << (int)chance.Below(6));
        var truth = new Truth(stage[1]);
        var client = new CutClient(stage, chance.Next()) { Cuts = 0.02 + (0.1 * chance.Below(3)) };
        HeardFollow[] follows = [new("", ""), new("k03", "k08"), new("k05", "k05\0")];
        var writers = stage.Members.Select(m => stage.Connect(m)).ToArray();
        long[] numbers = new long[writers.Length];
        for (int i = 0; i < Keys; i += 2)
            writers[0].Changed(++numbers[0], "M", ($"k{i:D2}", "old"));
        foreach (var follow in follows)
            client.Core.Follows.Begin(follow);

        for (int step = 0; step < 150; step++)
        {
            int writer = (int)chance.Below(writers.Length);
            var changes = new SortedDictionary<string, string?>(StringComparer.Ordinal);
            for (long left = 1 + chance.Below(chance.Chance(0.2) ? Keys : 2); left > 0; left--)
                changes[$"k{chance.Below(Keys):D2}"] = chance.Chance(0.3) ? null : $"{step}";
            writers[writer].Change(++numbers[writer], "M", [.. changes.Select(c => (c.Key, c.Value))]);
            if (chance.Chance(0.2))
                client.Core.Queries.Submit(new Idle());
            var other = follows[chance.Below(follows.Length)];
            if (chance.Chance(0.1))
                client.Core.Follows.Pause(other);
            else if (chance.Chance(0.3))
                client.Core.Follows.Resume(other);
            if (chance.Chance(0.1))
                Lag(stage, ref chance);
            stage.Network.Run(chance.Below(12));
        }
        client.Cuts = 0;
        foreach (var follow in follows)
            client.Core.Follows.Resume(follow);
        stage.Network.Run(2_000);
        foreach (var follow in follows)
            Judge(seed, follow, truth);
        return (client.CutCount, follows.Sum(f => f.ListNumber));
    }

    /// <summary>A member that follows hears nothing of the leader for a moment, and goes on to serve.</summary>
    private static void Lag(TypedStage stage, ref Prng chance)
    {
        var follower = stage.Members[(int)chance.Below(stage.Members.Count)];
        if (follower == stage.Leader)
            return;
        stage.Network.Hold(stage.Leader.Peers, follower.Peers);
        stage.Network.Run(chance.Below(60));
        stage.Network.Release(stage.Leader.Peers, follower.Peers);
    }

    private static void Judge(ulong seed, HeardFollow follow, Truth truth)
    {
        var (from, to) = follow.Part;
        string who = $"seed {seed}, {from}..{to}: ";
        Assert.True(follow.Wrong.Count == 0, who + string.Join("; ", follow.Wrong));
        foreach (var (version, rows) in follow.Wholes)
            Assert.True(
                rows == truth.At(version, from, to),
                $"{who}at {version} told [{rows}], and there was [{truth.At(version, from, to)}]"
            );
        Assert.Equal(truth.At(long.MaxValue, from, to), follow.Wholes[^1].Rows);
    }

    /// <summary>A question about something else, whose answer says how far the member has told.</summary>
    private sealed class Idle() : Query(PrimitiveKind.Lock, "L"u8.ToArray(), (byte)WaitQueueOperation.Holders)
    {
        protected internal override void OnReply(AnswerCode code, ref ByteReader rest) => Assert.Equal(AnswerCode.Done, code);

        protected internal override void OnUnavailable(string reason) => Assert.Fail(reason);
    }
}

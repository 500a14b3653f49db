using Quorate.Primitives.Convergent;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Gossip;

/// <summary>
/// Damages the frames of running exchanges, so that every decoder is reached in the state in which it expects a message. Nothing may throw,
/// loop, or allocate much more than it received.
/// </summary>
public sealed class GossipFuzzTests
{
    /// <summary>The number of bytes before a frame's message: the group's one-letter name and its epoch.</summary>
    private const int Header = 9;

    private static readonly long[] s_edges =
    [
        0,
        1,
        -1,
        127,
        128,
        16_384,
        int.MaxValue,
        int.MinValue,
        long.MaxValue,
        long.MinValue,
        1L << 62,
    ];

    [Fact, Trait("Tier", "Slow")]
    public void Damaged_peer_frames_close_no_group_and_use_bounded_memory()
    {
        var damaged = new SortedSet<GossipMessage>();
        int unreadable = 0;
        for (ulong seed = 1; seed <= Amounts.Of(24, 2_000); seed++)
        {
            var prng = new Prng(seed);
            var cluster = new GossipCluster(3, new GossipLimits { PageBytes = 256 << (int)prng.Below(6) }, isLegacy: seed % 3 == 0);
            cluster.Network = (kind, frame) =>
            {
                if (!prng.Chance(0.2))
                    return kind == GossipMessage.Changes && prng.Chance(0.5) ? null : frame;
                damaged.Add(kind);
                if (prng.Chance(0.1))
                    frame[Header - 1]++; // another epoch, which is answered with Absent
                return Damage(frame, ref prng);
            };
            for (int step = 0; step < 60; step++)
            {
                var member = cluster[1 + (int)prng.Below(3)];
                member.Write(GossipCluster.Key(PrimitiveKind.Map, (int)prng.Below(20)), (int)prng.Below(200), prng.Chance(0.5) ? [] : null);
                member.Remove(GossipCluster.Key(PrimitiveKind.Map, (int)prng.Below(20)));
                member.Add(GossipCluster.Key(PrimitiveKind.Counter, 0), 1);
                if (prng.Chance(0.05))
                    member.Restart();
                if (step == 55)
                    cluster[1].Groups.Retire();
                cluster.Run(500_000);
                Assert.True(
                    cluster.Members.TrueForAll(static m => m.LogLines.Count == 0 && m.Groups.Memory.Live < 1_000_000),
                    $"seed {seed}: {string.Join('\n', cluster.Members.SelectMany(static m => m.LogLines))}"
                );
            }
            unreadable += cluster.Unreadable;
        }
        Assert.Equal(Enum.GetValues<GossipMessage>(), damaged);
        Assert.NotEqual(0, unreadable);
    }

    [Fact]
    public void Damaged_client_requests_close_no_group()
    {
        var prng = new Prng(1);
        var member = new GossipCluster(1)[1];
        var (valid, answer) = (new ByteWriter(), new ByteWriter());
        for (int i = 0; i < (int)Amounts.Of(20_000, 1_000_000); i++)
        {
            var kind = (GossipFrame)prng.Below(9);
            valid.Clear();
            valid.Bytes(new byte[Header]);
            if (kind != GossipFrame.Remove)
                valid.Sized(new byte[4]);
            valid.Bool(prng.Chance(0.5));
            Dot.WriteList(valid, [new Dot(member.State.Replica, prng.Below(i))]);
            var r = new ByteReader(Damage(valid.Written.ToArray(), ref prng).AsSpan(Header));
            answer.Clear();
            byte[] key = GossipCluster.Key(prng.Chance(0.5) ? PrimitiveKind.Counter : PrimitiveKind.Map, (int)prng.Below(3));
            bool isRead = member.Groups.Execute(
                "a",
                new GossipRequest
                {
                    Kind = kind,
                    Key = key,
                    ScopeBytes = 3,
                },
                ref r,
                answer
            );
            Assert.Equal(isRead, answer.Length > 0);
            Assert.Empty(member.LogLines);
        }
    }

    private static byte[] Damage(byte[] frame, ref Prng prng)
    {
        byte[] damaged = [.. frame];
        int at = (int)prng.Between(Header, Math.Min(frame.Length, prng.Chance(0.5) ? Header + 80 : int.MaxValue));
        byte[] edge = BitConverter.GetBytes(s_edges[prng.Below(s_edges.Length)]);
        switch (prng.Below(5))
        {
            case 0:
                return damaged[..at];
            case 1:
                return [.. damaged[..at], .. damaged[Header..]];
            case 2:
                damaged[at] ^= (byte)(1 << (int)prng.Below(8));
                break;
            case 3:
                damaged[Header] = (byte)prng.Below(17);
                break;
            default:
                edge.AsSpan(0, Math.Min(prng.Chance(0.5) ? 4 : 8, frame.Length - at)).CopyTo(damaged.AsSpan(at));
                break;
        }
        return damaged;
    }
}

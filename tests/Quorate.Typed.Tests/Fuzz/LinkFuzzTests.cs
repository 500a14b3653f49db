using Quorate.Protocols.AtomicCommit;
using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.History;
using Quorate.Transport;

namespace Quorate.Typed.Tests.Fuzz;

/// <summary>
/// Damages frames between running members, and gives them a valid checksum. They carry current terms, runs and numbers, so they reach the
/// code behind those checks. No receiver may throw, loop or allocate much. Messages of protocols that trust their peers are only decoded.
/// <see cref="PeerFuzzTests"/> covers the frames of facts, load, gossip and messages.
/// </summary>
[Trait("Tier", "Slow")]
public class LinkFuzzTests
{
    private static readonly long[] s_extremes = [long.MinValue, long.MaxValue, int.MinValue, int.MaxValue, -1, 0];

    [Theory]
    [InlineData("raft", "raft", "Beat,Report,Partition Beat,Partition Report,Bulk,Fences")]
    [InlineData("zab", "primary-backup", "Beat,Report,Partition Beat,Partition Report")]
    [InlineData("totem", "", "Pulse")]
    public void Damaged_frames_stop_no_receiver(string protocol, string groupProtocol, string expectedTypes)
    {
        HashSet<string> damaged = [];
        var (backups, chunks) = (new PrimaryBackupCodec(), new PayloadChunks());
        foreach (ulong seed in Seeds(1, 100))
        {
            var (cluster, fields) = (Started(protocol, groupProtocol, seed), new Fields(seed));
            cluster.Impersonated = cluster.Members[(int)(seed % 4)];
            cluster.Filter = frame =>
            {
                if (frame.Type == "Partition Protocol" && groupProtocol == "primary-backup")
                    backups.Decode(fields.Damage(frame.Body[(sizeof(int) + 1)..]), chunks, default);
                if (frame.Kind == FrameKind.History)
                    DecodeHistory(fields.Damage(frame.Body[sizeof(int)..]));
                if (frame.IsOfProtocol || frame.Kind is FrameKind.Facts or FrameKind.History or FrameKind.Hello or FrameKind.Welcome)
                    return null;
                bool misquotes = frame.HasRequests || frame.Kind == FrameKind.JournalProgress;
                if (misquotes ? frame.From != cluster.Impersonated || !fields.OneIn(3) : !fields.OneIn(10))
                    return null;
                damaged.Add(frame.Type);
                return fields.Damage(frame.Body);
            };
            cluster.RestartEach();
        }
        Assert.Superset(expectedTypes.Split(',').ToHashSet(), damaged);
    }

    [Fact]
    public void With_pbft_the_others_keep_serving_whatever_one_member_sends()
    {
        foreach (ulong seed in Seeds(1, 50))
        {
            var (cluster, fields) = (Started("pbft", "", seed), new Fields(seed));
            var byzantine = cluster.Members[(int)(seed % 4)];
            cluster.Digests.AllowsFalseReports = true;
            cluster.Filter = frame => frame.From == byzantine && fields.OneIn(5) ? fields.Damage(frame.Body) : null;
            int before = cluster.Writes;
            cluster.RunUntil(() => cluster.Writes > before + (int)Amounts.Of(80, 200));
            Assert.All(cluster.Members.Except([byzantine]), static correct => Assert.Equal(0, correct.Member.History.StoppedCount));
        }
    }

    /// <summary>The expiry margin includes the longest serving time that any member reports. The first value overflows it.</summary>
    [Theory, InlineData(long.MaxValue), InlineData(1L << 60)]
    public void With_pbft_one_member_cannot_change_when_sessions_expire(long serveMicros)
    {
        const int serveMicrosAt = 1 + 3 * sizeof(long) + 1 + 5 * sizeof(long);
        var cluster = Started("pbft", "", 1);
        var (byzantine, correct, client) = (cluster.Members[3], cluster.Members[0].Member.Sessions, cluster.Clients[0]);
        long session = client.CoreOf(0).SessionId;
        Assert.NotNull(correct.Table.Find(session));
        cluster.Filter = frame =>
            frame.From == byzantine && frame.Type == "Pulse" ? Overwritten(frame.Body, serveMicrosAt, serveMicros) : null;
        cluster.Run(1_000_000);
        Assert.NotNull(correct.Table.Find(session));
        foreach (var each in cluster.Clients)
            each.PausedUntil = long.MaxValue / 2;
        cluster.RunUntil(() => correct.Table.Find(session) is null);
    }

    /// <summary>Random damage rarely puts an extreme number exactly on a field, so this test tries every position.</summary>
    [Theory]
    [InlineData("raft", "Stream"), InlineData("raft", "Report"), InlineData("raft", "Beat"), InlineData("raft", "Partition Beat")]
    [InlineData("raft", "Fences"), InlineData("raft", "Reports"), InlineData("raft", "Losses"), InlineData("totem", "Pulse")]
    [InlineData("pbft", "Pulse")]
    public void An_extreme_number_in_any_field_stops_no_receiver(string protocol, string type)
    {
        var cluster = Started(protocol, "primary-backup", 1);
        HashSet<int> lengths = [];
        cluster.Filter = frame =>
        {
            if (frame.Type != type || (frame.HasRequests && frame.From != (cluster.Impersonated ??= frame.From)))
                return null;
            // The longest frames have all fields, but a damaged run makes the receiver ignore the shorter ones after them.
            if (frame.Body.Length < ShortestOf(type) || !lengths.Add(frame.Body.Length))
                return null;
            for (int at = frame.Body.Length - 1; at >= 0; at--) // the header last, for the same reason
                foreach (long extreme in s_extremes)
                    frame.Deliver(Overwritten(frame.Body, at, extreme));
            return null;
        };
        cluster.Run(500_000);
        if (lengths.Count == 0)
            cluster.RestartEach();
        Assert.NotEmpty(lengths);
    }

    [Fact]
    public void Damaged_handshake_and_bootstrap_frames_stop_no_receiver()
    {
        HashSet<FrameKind> damaged = [];
        foreach (ulong seed in Seeds(20, 500))
        {
            var (cluster, fields) = (new DamagedCluster("raft", seed), new Fields(seed));
            cluster.Filter = frame =>
            {
                if (frame.Kind is not (FrameKind.Hello or FrameKind.Welcome or FrameKind.Formation) || !fields.OneIn(3))
                    return null;
                damaged.Add(frame.Kind);
                return fields.Damage(frame.Body);
            };
            cluster.Start();
            cluster.Run(1_000_000);
        }
        Assert.Equal(3, damaged.Count);
    }

    [Theory, InlineData(0, false), InlineData(1, true), InlineData(254, true), InlineData(255, false)]
    public void A_bootstrap_offer_is_decoded_only_if_its_member_ids_are_valid(byte id, bool isValid)
    {
        var members = new ClusterConfiguration([new ConfiguredMember(new ReplicaId(id), 1, true, "10.0.0.1:7101")]);
        Assert.Equal(isValid, BootstrapRecord.Decode(new BootstrapRecord(1, members, "raft").Encode()) is not null);
    }

    [Fact]
    public void The_codecs_of_the_remaining_protocols_decode_anything()
    {
        var (fields, chunks) = (new Fields(1), new PayloadChunks());
        foreach (var codec in (IProtocolCodec[])[new PrimaryBackupCodec(), new CasPaxosCodec(), new CommitCodec()])
        {
            int decoded = 0;
            for (int round = 0; round < 50; round++)
            {
                FuzzCluster.Bounded($"{codec}, round {round}", () =>
                {
                    for (int i = 0; i < 1_000; i++)
                        decoded += codec.Decode(AnyMessage(fields), chunks, default) is null ? 0 : 1;
                });
            }
            Assert.True(decoded > 0, $"{codec} decoded nothing");
        }
    }

    /// <summary>Only decodes a report, because a trusted peer that reports another hash has a conflict by definition.</summary>
    private static void DecodeHistory(byte[] report)
    {
        var reader = new ByteReader(report);
        HistoryReport.Read(ref reader);
    }

    /// <summary>Generates a format, a kind, sometimes a key, and fields that are zero, and damages every other message.</summary>
    private static byte[] AnyMessage(Fields fields)
    {
        byte[] key = fields.OneIn(2) ? [1, 0, 0, 0, (byte)'k'] : [];
        byte[] message = [(byte)(1 + fields.Below(2)), (byte)(1 + fields.Below(12)), .. key, .. new byte[fields.Below(60)]];
        return fields.OneIn(2) ? message : fields.Damage(message);
    }

    /// <summary>Returns the minimum length of a report that contains a keep-alive.</summary>
    private static int ShortestOf(string type) =>
        type switch
        {
            "Report" => 75,
            "Pulse" => 100,
            _ => 0,
        };

    private static IEnumerable<ulong> Seeds(ulong usual, ulong full) =>
        Enumerable.Range(1, (int)Amounts.Seeds(usual, full)).Select(static i => (ulong)i);

    private static DamagedCluster Started(string protocol, string groupProtocol, ulong seed)
    {
        var cluster = new DamagedCluster(protocol, seed);
        cluster.Start();
        cluster.BeginTraffic(groupProtocol);
        return cluster;
    }

    private static byte[] Overwritten(byte[] body, int at, long number)
    {
        byte[] changed = [.. body];
        int width = number is int.MinValue or int.MaxValue ? sizeof(int) : sizeof(long);
        BitConverter.GetBytes(number).AsSpan(0, Math.Min(width, body.Length - at)).CopyTo(changed.AsSpan(at));
        return changed;
    }
}

using Quorate.Backups;
using Quorate.Cli.Recover;
using Quorate.Recovery;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Tests.Restore;

/// <summary>What has become of a member.</summary>
internal enum Fate
{
    Answers,

    /// <summary>It answers, and runs release 0.4.0.</summary>
    AnswersAsEarlierRelease,

    /// <summary>It runs with its data, but is paused, has another secret or runs release 0.3.0.</summary>
    RunsUnknown,
    Unreachable,
    Stopped,

    /// <summary>An empty instance has its address.</summary>
    Replaced,
}

/// <summary>A damaged cluster that is drawn from a seed: the truth about it, and what the recovery command finds.</summary>
internal sealed class DrawnCluster
{
    private const string Candidate = "candidate:1";

    private readonly Random _random;
    private readonly ClusterSighting _sighting;
    private readonly ClusterSighting? _successor;
    private readonly BootstrapRecord _record;

    public DrawnCluster(int seed)
    {
        _random = new Random(seed);
        int count = _random.Next(1, 7);
        int voters = _random.Next(1, count + 1);
        Members = [.. Enumerable.Range(1, count).Select(id => new ConfiguredMember(new((byte)id), (ulong)id, id <= voters, $"host{id}:1"))];
        Fates = Members.ToDictionary(static m => m.Id.Value, _ => _random.Next(2) == 0 ? Fate.Answers : (Fate)_random.Next(6));
        Partitions = [.. Enumerable.Range(1, _random.Next(5)).Select(DrawPartition)];
        _record = new BootstrapRecord(1, new(Members));
        _sighting = ClusterSighting.Of(_record) with { Stage = ClusterStage.HasServed, Epoch = (uint)_random.Next(1 << 20) };
        if (_random.Next(5) == 0)
            _successor = new(7, _sighting.Cluster, new(1, new([new(new(1), 70, true, "successor:1")])))
            {
                Stage = ClusterStage.HasServed,
                Epoch = 1 << 21,
                CreatedMillis = 1,
            };
        Survey = new("shop", [.. Members.Select(static m => m.Address).Where(_ => _random.Next(2) == 0), Candidate]);
        Array.ForEach(Members, Ask);
        Survey.Add(Candidate, ReplyOf(new InstanceCard("shop", 99, Candidate) { Sighting = _sighting }), CloseReason.None);
        Survey.Add("successor:1", null, CloseReason.Refused);
    }

    public ConfiguredMember[] Members { get; }

    public Dictionary<byte, Fate> Fates { get; }

    public SurveyedPartition[] Partitions { get; }

    public InstanceSurvey Survey { get; }

    public ClusterSighting[] Clusters => _successor is null ? [_sighting] : [_sighting, _successor];

    public bool Serves => 2 * Members.Count(m => m.Voter && Runs(m.Id.Value)) > Members.Count(static m => m.Voter);

    public bool HasUnknownProcess => Fates.ContainsValue(Fate.RunsUnknown);

    public bool Runs(byte id) => Fates[id] <= Fate.RunsUnknown;

    public bool IsStalled(SurveyedPartition p) => 2 * p.Voters.Count(Runs) <= p.Voters.Length;

    public override string ToString() => string.Join(", ", Members.Select(m => $"{(m.Voter ? "voter" : "learner")} {Fates[m.Id.Value]}"));

    private SurveyedPartition DrawPartition(int number)
    {
        int group = _random.Next(3);
        byte[] ids = [.. Fates.Keys];
        _random.Shuffle(ids);
        return new($"g{group}", number, ids[.._random.Next(1, ids.Length + 1)]);
    }

    private void Ask(ConfiguredMember m)
    {
        var (reply, failure) = Fates[m.Id.Value] switch
        {
            Fate.RunsUnknown => (null, new(_random.GetItems([CloseKind.Reset, CloseKind.Tls, CloseKind.Unresponsive], 1)[0], "failed")),
            Fate.Unreachable => (null, CloseReason.NoAnswer),
            Fate.Stopped => (null, CloseReason.Refused),
            Fate.Replaced => (ReplyOf(new InstanceCard("shop", 100 + m.Directory, m.Address)), CloseReason.None),
            _ => ((RecoveryReply?)ReplyOf(m), CloseReason.None),
        };
        Survey.Add(m.Address, reply, failure);
    }

    private RecoveryReply ReplyOf(ConfiguredMember m)
    {
        var leader = Array.Find(Members, other => other.Voter && Runs(other.Id.Value))?.Id ?? default;
        var member = new MemberCard(m.Id, _record, _sighting.Members)
        {
            IsServing = Serves,
            HasLog = true,
            Leader = leader,
        };
        byte[][] voters = [.. Partitions.Select(static p => p.Voters)];
        var copy = new SurvivingCopy(1, _random.Next(1, 100), 5_000, 5_000, true, voters, _sighting.Epoch, 1_000);
        return ReplyOf(new InstanceCard("shop", m.Directory, m.Address) { Sighting = _sighting, Member = member }) with
        {
            Copy = Fates[m.Id.Value] == Fate.Answers ? copy with { Partitions = Partitions, Data = $"/data{m.Id.Value}" } : copy,
        };
    }

    private RecoveryReply ReplyOf(InstanceCard card)
    {
        var w = new ByteWriter(256);
        card.Write(w);
        var backup = new StoredBackup("/backups/night.qbak", "shop", _sighting.Cluster, DateTimeOffset.FromUnixTimeMilliseconds(2_000), 1);
        return new(Card: w.Written.ToArray(), Backups: _random.Next(3) == 0 ? [backup] : [], Successor: _successor?.Encode());
    }
}

using Quorate.Backups;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Recovery;
using Quorate.Runtime.Joining;

namespace Quorate.Cli.Recover;

/// <summary>An instance that has answered the recovery command.</summary>
/// <param name="Address">The address at which it has answered.</param>
internal sealed record SurveyedInstance(string Address, InstanceCard Card, RecoveryReply Reply)
{
    /// <summary>Gets the member id. The instance must be a member.</summary>
    public byte Id => Card.Member!.Id.Value;

    /// <summary>Gets a value indicating whether it has a copy and runs release 0.4.0, which cannot inspect or repair that copy.</summary>
    public bool IsOfEarlierRelease => Reply.Copy is { Partitions: null };
}

/// <summary>What the running instances know about the clusters of one name (joining.md §8, step 1).</summary>
/// <param name="listed">The addresses that --join names or resolves to.</param>
internal sealed class InstanceSurvey(string clusterName, string[] listed)
{
    private readonly List<SurveyedInstance> _answers = [];
    private readonly Dictionary<string, CloseReason> _failures = [];
    private readonly Dictionary<ulong, long?> _backupPositions = [];
    private readonly Dictionary<string, string> _otherNames = [];
    private readonly HashSet<string> _asked = [];

    /// <summary>Gets each instance once, preferably at its own address, because another may be a load balancer.</summary>
    public SurveyedInstance[] Instances =>
        [
            .. _answers
                .OrderBy(static i => i.Address != i.Card.Address)
                .DistinctBy(static i => i.Card.Directory)
                .OrderBy(static i => i.Address, StringComparer.Ordinal),
        ];

    /// <summary>Gets the clusters that any instance knows, the newest first.</summary>
    public ClusterSighting[] Clusters =>
        [
            .. Instances
                .OrderBy(static i => i.Card.Member is null)
                .Select(static i => i.Card.Sighting)
                .Concat(Instances.Select(static i => i.Card.Member?.Rival))
                .Concat(Instances.Select(static i => ClusterSighting.Decode(i.Reply.Successor)))
                .OfType<ClusterSighting>()
                .GroupBy(static sighting => sighting.Cluster)
                .Select(static same => same.Aggregate(static (merged, other) => merged.MergedWith(other)))
                .OrderByDescending(static cluster => (cluster.HasLog, cluster.CreatedMillis)),
        ];

    /// <summary>Gets the members with data, the newest copy first.</summary>
    public SurveyedInstance[] Copies =>
        [
            .. Instances
                .Where(static i => i.Reply.Copy is not null)
                .OrderByDescending(static i => (i.Reply.Copy!.Term, i.Reply.Copy.Position)),
        ];

    /// <summary>Gets the backups, the newest first, each with an instance that can read it.</summary>
    public (StoredBackup File, SurveyedInstance Holder)[] Backups =>
        [
            .. Instances
                .SelectMany(static i => (i.Reply.Backups ?? []).Select(file => (file, i)))
                .DistinctBy(static b => b.file)
                .OrderBy(b => Dates.IsMisdated(b.file))
                .ThenByDescending(static b => b.file.Time),
        ];

    public BackupDates Dates => field ??= new([.. _answers.SelectMany(static i => i.Reply.Backups ?? [])]);

    /// <summary>Gets the highest epoch in the backups, once they have been inspected.</summary>
    public uint BackupEpoch { get; private set; }

    /// <summary>Gets the resolved addresses at which an unknown instance may run.</summary>
    public IEnumerable<string> Unreachable =>
        _failures.Where(f => listed.Contains(f.Key) && f.Value.Kind != CloseKind.Refused).Select(static f => f.Key);

    /// <summary>Gets the addresses at which a process runs that does not answer the command, so that its data is unknown.</summary>
    public IEnumerable<string> Running =>
        _failures.Where(static f => Contact.StateAfter(f.Value.Kind, f.Key) == ContactState.Unusable).Select(static f => f.Key);

    /// <exception cref="CommandException">A name cannot be resolved, an instance refuses, or none answers.</exception>
    public static async Task<InstanceSurvey> TakeAsync(RecoveryClient client, QuorateOptions options)
    {
        var discovery = await Task.Run(() => new InstanceDiscovery(options, own: default).Run(mayForm: false));
        if (discovery.Failure.Length > 0)
            throw new CommandException($"cannot find all instances: {discovery.Failure}. Correct --join, or remove that name from it", 1);
        var listed = discovery.Addresses.Where(static a => a.Source != AddressSource.Mentioned).Select(static a => a.Address);
        var survey = new InstanceSurvey(options.ClusterName, [.. listed]);
        var known = discovery.Addresses.Select(static a => a.Address);
        while (known.Where(survey._asked.Add).ToArray() is { Length: > 0 } next)
        {
            var outcomes = await Task.WhenAll(next.Select(address => client.TryCallAsync(address, new(RecoveryStep.Survey))));
            foreach (var (address, (reply, failure)) in next.Zip(outcomes))
                survey.Add(address, reply, failure);
            known = survey.MentionedAddresses();
        }
        return survey._answers.Count > 0
            ? survey
            : throw new CommandException(
                $"no instance of {options.ClusterName} answers: {string.Join("; ", survey._asked.Select(survey.Describe))}. The command "
                    + "needs their peer port, their cluster name, and their secret (QUORATE_SECRET) or TLS settings (--config or --set)",
                1
            );
    }

    /// <summary>Records the reply of an address, or the reason why there is none.</summary>
    public void Add(string address, RecoveryReply? reply, CloseReason failure)
    {
        if (reply?.Error is { } error)
            throw new CommandException($"{address}: {error}", 1);
        if (InstanceCard.Decode(reply?.Card) is not { } card)
            _failures.Add(address, failure);
        else if (card.ClusterName == clusterName)
            _answers.Add(new(address, card, reply!));
        else
            _otherNames.Add(address, $"an instance of {card.ClusterName} answers there");
    }

    public SurveyedInstance[] MembersOf(ClusterSighting cluster) =>
        Array.FindAll(Instances, i => i.Card.Member?.Cluster == cluster.Cluster);

    /// <summary>Returns the silent voters of the root, and of the partitions that have no quorum.</summary>
    public ConfiguredMember[] SilentVotersOf(ClusterSighting cluster)
    {
        var (members, stalled) = (MembersOf(cluster), StalledPartitionsOf(cluster).SelectMany(static p => p.Voters).ToHashSet());
        return Array.FindAll(cluster.Members.Configuration.Members, m =>
            (m.Voter || stalled.Contains(m.Id.Value)) && !Array.Exists(members, i => i.Card.Directory == m.Directory)
        );
    }

    public SurveyedInstance[] CopiesOf(ClusterSighting cluster) => Array.FindAll(Copies, i => i.Card.Member!.Cluster == cluster.Cluster);

    /// <summary>Returns the partitions on disk that need a majority. Those that release 0.4.0 reports have no group and no number.</summary>
    public SurveyedPartition[] PartitionsOf(ClusterSighting cluster) =>
        CopiesOf(cluster).MaxBy(static i => (i.Card.Member!.IsServing, i.Card.Member.IsServing && !i.IsOfEarlierRelease))?.Reply.Copy
            is { } copy
            ? copy.Partitions ?? Array.ConvertAll(copy.PartitionVoters, static voters => new SurveyedPartition("", 0, voters))
            : [];

    /// <summary>Returns those partitions of whose voters no majority answers.</summary>
    public SurveyedPartition[] StalledPartitionsOf(ClusterSighting cluster)
    {
        byte[] answering = Array.ConvertAll(CopiesOf(cluster), static i => i.Id);
        return Array.FindAll(PartitionsOf(cluster), p => 2 * p.Voters.Count(answering.Contains) <= p.Voters.Length);
    }

    /// <summary>Determines whether the root has a quorum, or had one a moment ago, so that the cluster must not be replaced.</summary>
    public bool HasQuorum(ClusterSighting cluster) =>
        HasAnsweringMajority(cluster) || Array.Exists(MembersOf(cluster), static i => i.Card.Member!.IsServing);

    public bool HasAnsweringMajority(ClusterSighting cluster) =>
        2
            * MembersOf(cluster)
                .Count(i => i.Reply.Copy?.CanVote != false && cluster.Members.Configuration.IsVoter(i.Card.Member!.Id, i.Card.Directory))
        > cluster.Voters.Length;

    /// <summary>Returns when the copies, or else the candidates, last saw the cluster serve. If none has, it is their earliest start.</summary>
    public long? FindLastContactMillis()
    {
        var waits = Array.ConvertAll(Instances, static i => i.Reply.Wait);
        return Copies.Max(i => (long?)LastContactOf(i.Reply.Copy!, i.Card.Member!.Cluster))
            ?? waits.Where(static wait => wait is { HasSeenServing: true }).Max(static wait => wait?.SinceMillis)
            ?? waits.Min(static wait => wait?.SinceMillis);
    }

    /// <summary>Finds <see cref="BackupEpoch"/> in the newest readable backup of each cluster.</summary>
    public async Task InspectBackupsAsync(RecoveryClient client)
    {
        foreach (var (file, holder) in Backups.Where(backup => !_backupPositions.ContainsKey(backup.File.ClusterId)))
        {
            var reply = await client.CallAsync(holder.Address, new(RecoveryStep.InspectBackup, File: new(file.Path, file.Bytes)));
            BackupEpoch = Math.Max(BackupEpoch, reply.Epoch ?? 0);
            if (reply.Warnings is [var warning, ..])
                Console.Error.WriteLine($"warning: {warning}");
            else
                _backupPositions.Add(file.ClusterId, reply.Position);
        }
    }

    /// <summary>Describes an address at which the expected instance has not answered.</summary>
    public string Describe(string address) =>
        $"{address} ({(_failures.TryGetValue(address, out var failure) ? failure.Summary : _otherNames.GetValueOrDefault(address, "another instance answers there"))})";

    /// <summary>A restarted member does not know it. If it has every entry of the newest backup, it may have been in contact until then.</summary>
    private long LastContactOf(SurvivingCopy copy, ulong cluster) =>
        copy.ServedMillis == 0 && _backupPositions.GetValueOrDefault(cluster) <= copy.Position
            ? copy.StartedMillis
            : Math.Max(BackupDates.IsInFuture(copy.LastWriteMillis) ? 0 : copy.LastWriteMillis, copy.ServedMillis);

    private IEnumerable<string> MentionedAddresses() =>
        _answers
            .SelectMany(static i => i.Card.Acquaintances.Append(i.Card.Address))
            .Concat(Clusters.SelectMany(static cluster => cluster.Members.Configuration.Members).Select(static m => m.Address))
            .Where(static address => address.Length > 0);
}

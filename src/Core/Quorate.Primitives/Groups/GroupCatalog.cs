using Quorate.Wire;

namespace Quorate.Primitives.Groups;

/// <summary>
/// The catalog of partition groups and their lifecycle states (partitions.md §4). <see cref="GroupOperation"/> defines its commands and
/// <see cref="CatalogRows"/> its rows. This file creates and deletes groups.
/// </summary>
internal sealed partial class GroupCatalog(IViewRules? views = null) : IPrimitive
{
    /// <summary>An epoch is the upper half of a version, which must not be negative.</summary>
    internal const uint MaxEpoch = int.MaxValue;

    public static IReadOnlyList<string> Protocols { get; } = ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup, GroupRow.Gossip];

    public AnswerCode Command(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        ThrowIfElsewhere(rows);
        if (!rows.HasLeader)
            throw new FunctionException("partition groups need a cluster that one member leads: raft, multi-paxos or zab");
        return (GroupOperation)operation switch
        {
            GroupOperation.Create => Create(ref arguments, rows, answer),
            GroupOperation.Delete => Delete(ref arguments, rows),
            GroupOperation.Offer => Offer(ref arguments, rows),
            GroupOperation.Ready or GroupOperation.Over => new CatalogReports(rows).Apply((GroupOperation)operation, ref arguments),
            GroupOperation.Forget => Forget(ref arguments, rows),
            GroupOperation.View => ChangeView(ref arguments, rows),
            GroupOperation.Move => Move(ref arguments, rows),
            GroupOperation.Moved => Moved(ref arguments, rows),
            GroupOperation.Stray => Stray(ref arguments, rows),
            GroupOperation.Drain => Drain(ref arguments, rows),
            GroupOperation.Balance => Balance(ref arguments, rows),
            GroupOperation.Explain => Explain(ref arguments, rows),
            GroupOperation.Lost => MarkLost(ref arguments, rows),
            GroupOperation.Renew => Renew(ref arguments, rows),
            GroupOperation.Epoch => RecordEpoch(ref arguments, rows),
            GroupOperation.Promote => Promote(ref arguments, rows),
            GroupOperation.BeginAnew => Recover(ref arguments, rows, answer),
            GroupOperation.Abandon => Abandon(ref arguments, rows),
            GroupOperation.SetReplicas => SetReplicas(ref arguments, rows),
            var other => AutopilotCommands.Run(other, ref arguments, rows)
                ?? throw new FunctionException("the leader's release knows no such change of groups"),
        };
    }

    public AnswerCode Read(byte operation, ref ByteReader arguments, Rows rows, ByteWriter answer)
    {
        ThrowIfElsewhere(rows);
        return CatalogReads.Answer((GroupOperation)operation, ref arguments, rows, answer);
    }

    /// <summary>Rejects any other name, because a second catalog would issue the same partition numbers.</summary>
    private static void ThrowIfElsewhere(Rows rows)
    {
        if (!rows.Name.SequenceEqual(GroupRow.CatalogKey))
            throw new FunctionException($"the catalogue of groups has the name \"{GroupRow.CatalogName}\"");
    }

    private static AnswerCode Create(ref ByteReader r, Rows rows, ByteWriter answer)
    {
        var arguments = r;
        if (GroupRow.ReadCreate(ref r) is not { } wanted)
            return AnswerCode.Invalid; // the caller reports it
        string name = wanted.Name;
        string protocol = wanted.Protocol;
        var head = CatalogRows.Head(rows);
        string? invalid = ValidateGroup(name, protocol, wanted.PartitionCount, wanted.Replicas, rows.Level);
        if ((invalid ?? ValidateStorage(wanted.Storage)) is { } refusal)
            throw new FunctionException(refusal);
        if (wanted.IsAsynchronous && protocol != GroupRow.PrimaryBackup)
            throw new FunctionException($"{protocol} waits for most replicas, always: only {GroupRow.PrimaryBackup} can be asynchronous");
        if (wanted.IsByKey && protocol == GroupRow.Gossip)
            throw new FunctionException("a gossip group has no partitions, so it cannot be partitioned by key");
        if (wanted.IsByKey && rows.Level < Since.GroupsByKey)
            throw new FunctionException("partitioning by key needs release 0.2.0 at every member: upgrade all members, and start them");
        if (CatalogRows.Find(rows, name) is { } other)
            throw new FunctionException(NameInUse(other));
        if (head.Groups >= GroupRow.MaxGroups)
            throw new FunctionException($"a cluster has at most {GroupRow.MaxGroups} groups: delete one that nobody needs");
        uint highest = CatalogRows.HighestEpoch(rows, name);
        Mutants.Swap(Mutant.CatalogueEpochBack, ref highest, 0u);
        if (highest >= MaxEpoch)
            throw new FunctionException($"the versions of groups named \"{name}\" are used up: take another name");
        head.Groups++;
        CatalogRows.Put(rows, head);
        if (protocol == GroupRow.Gossip)
        {
            CatalogRows.Put(
                rows,
                new GroupRow
                {
                    Name = name,
                    State = GroupState.Listed,
                    Protocol = protocol,
                    PartitionCount = 0,
                    Replicas = 0,
                    Storage = GroupRow.Memory,
                    Epoch = highest + 1,
                }
            );
            answer.Int64(rows.Version);
            return AnswerCode.Done;
        }
        var others = CatalogRows.All(rows);
        if (rows.GroupChecks!.Validate(GroupOperation.Create, arguments, others) is { } full)
            throw new FunctionException(full);
        byte[] drained = [.. others.SelectMany(static g => g.Drained).Distinct()];
        wanted = wanted with { Epoch = highest + 1, Drained = drained };
        int replicas = rows.GroupChecks.ReplicasOf(wanted);
        CatalogRows.Put(rows, wanted with { Replicas = replicas });
        answer.Int64(rows.Version);
        return AnswerCode.Done;
    }

    /// <summary>Returns the reason why a group with these settings is invalid, or null if it is valid.</summary>
    internal static string? ValidateGroup(string name, string protocol, int partitions, int replicas, RulesLevel level = RulesLevel.Latest)
    {
        bool isName = name.Length is > 0 and <= GroupRow.MaxNameBytes;
        if (!isName || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            return $"a group's name has 1 to {GroupRow.MaxNameBytes} letters, digits, \"-\", \"_\" and \".\": take such a name";
        if (name.Equals(GroupRow.DefaultName, StringComparison.OrdinalIgnoreCase))
            return $"\"{GroupRow.DefaultName}\" is the group that every cluster has: take another name";
        if (!Protocols.Contains(protocol))
            return $"a group's protocol is one of {string.Join(", ", Protocols)}, and not \"{protocol}\"";
        if (partitions < 1 || partitions > GroupRow.MaxPartitionsAt(level))
            return $"a group has 1 to {GroupRow.MaxPartitionsAt(level)} partitions, and not {partitions}";
        return replicas is >= 0 and <= GroupRow.MaxReplicas
            ? null
            : $"a partition has 1 to {GroupRow.MaxReplicas} replicas, and not {replicas}; 0 is three, or as many as there are members";
    }

    internal static string? ValidateStorage(string storage) =>
        storage switch
        {
            GroupRow.Disk or GroupRow.Mapped or GroupRow.Memory => null,
            _ => $"a group's storage is \"{GroupRow.Disk}\", \"{GroupRow.Mapped}\" or \"{GroupRow.Memory}\", and not \"{storage}\"",
        };

    private static string NameInUse(GroupRow other) =>
        other.State == GroupState.Leaving
            ? $"the group \"{other.Name}\" was deleted, and its name is being freed: try again in a minute, or take another name"
            : $"there is a group \"{other.Name}\" already: use it, delete it first, or take another name";

    private static AnswerCode Delete(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        bool isForced = !r.AtEnd && r.Bool();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (name.Equals(GroupRow.DefaultName, StringComparison.OrdinalIgnoreCase))
            throw new FunctionException($"\"{GroupRow.DefaultName}\" is the group that every cluster has: it cannot be deleted");
        if (CatalogRows.Find(rows, name) is not { } group)
            return AnswerCode.No;
        if (group.Name != name) // permissions apply to names as written
            throw new FunctionException($"the group is named \"{group.Name}\", and not \"{name}\": delete it by that name");
        if (group.Protocol == GroupRow.Gossip)
        {
            CatalogRows.PutEpoch(rows, group.Name, group.Epoch); // the next one of this name is another group
            Remove(rows, group);
            return AnswerCode.Done;
        }
        if (group.State == GroupState.Leaving)
        {
            if (isForced && !group.IsForced)
                Change(rows, group with { IsForced = true });
            return AnswerCode.Done;
        }
        if (group.State == GroupState.Listed)
        {
            var unreported = group.Partitions.Select(p => p with { Reported = [], Emptied = [] });
            KeepEpochs(rows, group);
            Change(rows, group with { State = GroupState.Leaving, IsForced = isForced, Trouble = "", Partitions = [.. unreported] });
        }
        else
            Remove(rows, group);
        return AnswerCode.Done;
    }

    private static AnswerCode Offer(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        long version = r.Int64();
        var planned = new ClusterConfiguration[r.Count(4)];
        for (int i = 0; i < planned.Length; i++)
        {
            planned[i] = ClusterConfiguration.Decode(r.Sized())
                ?? throw new FunctionException("what is offered for a partition is no configuration");
        }
        string reason = planned.Length == 0 ? r.Text() : "";
        int held = r.AtEnd ? 0 : r.Int32();
        if (r.Failed)
            return AnswerCode.Invalid; // the caller reports it
        if (CatalogRows.Find(rows, name) is not { } group || group.Version != version)
            return AnswerCode.No;
        if (group.State is not (GroupState.Wanted or GroupState.Offered))
            throw new FunctionException($"the group \"{name}\" has its partitions: only one that has not begun is offered");
        if (planned.Length == 0)
        {
            if (reason != group.Trouble)
                Change(rows, group with { Trouble = reason });
            return AnswerCode.Done;
        }
        if (planned.Length != group.PartitionCount || planned.Any(p => p.VoterCount == 0))
            throw new FunctionException($"the group \"{name}\" wants {group.PartitionCount} partitions, each with voters");
        var head = CatalogRows.Head(rows);
        RetireNumbers(rows, head, group);
        int first = head.AllocateNumbers(planned.Length, held);
        var partitions = planned.Select((p, i) => new GroupPartition(first + i, p, []));
        group = group with { State = GroupState.Offered, Trouble = "", Partitions = [.. partitions] };
        CatalogRows.AddOffer(rows, group);
        CatalogRows.Put(rows, head);
        CatalogRows.Put(rows, group);
        return AnswerCode.Done;
    }

    private AnswerCode Forget(ref ByteReader r, Rows rows)
    {
        string name = r.Text();
        long version = r.Int64();
        if (r.Failed || CatalogRows.Find(rows, name) is not { } group || group.Version != version)
            return AnswerCode.No;
        if (group.State != GroupState.Leaving)
            throw new FunctionException($"the group \"{name}\" was not deleted: it cannot be forgotten");
        var living = group.Partitions.FirstOrDefault(p => !HasEnded(rows, group, p));
        Mutants.Swap(Mutant.CatalogueForgetsEarly, ref living, null);
        if (living is not null)
            throw new FunctionException($"partition {living.Number} of \"{name}\" may still serve: its members must end it first");
        Remove(rows, group);
        return AnswerCode.Done;
    }

    private static AnswerCode Abandon(ref ByteReader r, Rows rows)
    {
        int partition = r.Int32();
        long version = r.Int64();
        if (r.Failed || CatalogRows.Find(rows, partition) is not { State: GroupState.Leaving } group || group.Version != version)
            return AnswerCode.No;
        bool isForced = group.IsForced;
        Mutants.Swap(Mutant.AbandonedWithoutForce, ref isForced, true);
        if (!isForced)
            throw new FunctionException($"\"{group.Name}\" was not deleted by force: its members must end it");
        // Its epochs are no longer reported, and replicas that are cut off may still start new ones.
        uint recorded = CatalogRows.HighestEpoch(rows, group.Name);
        uint reserved = group.Partitions.Max(group.LastEpochOf);
        if (rows.Level < Since.SingleEpochJump || recorded < reserved + UnknownEpochs) // one jump covers all partitions of the group
            CatalogRows.PutEpoch(rows, group.Name, Math.Min(Math.Max(recorded, reserved) + UnknownEpochs, MaxEpoch));
        Change(rows, group, CatalogRows.PartitionOf(group, partition).Abandoned);
        return AnswerCode.Done;
    }

    internal static void Change(Rows rows, GroupRow group)
    {
        CatalogRows.Put(rows, CatalogRows.Head(rows)); // its version signals the change
        CatalogRows.Put(rows, group);
    }

    private static void Remove(Rows rows, GroupRow group)
    {
        var head = CatalogRows.Head(rows);
        RetireNumbers(rows, head, group);
        head.Groups--;
        CatalogRows.Put(rows, head);
        CatalogRows.Delete(rows, group);
    }

    private static void RetireNumbers(Rows rows, CatalogHead head, GroupRow group)
    {
        if (group.Partitions.Count == 0)
            return;
        CatalogRows.RemoveOffer(rows, group);
        CatalogRows.DeleteViews(rows, group);
        foreach (var partition in group.Partitions)
            head.AddGone(partition.Number, 1);
    }
}

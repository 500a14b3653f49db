using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>A machine with an operator that creates and deletes groups.</summary>
internal sealed class GroupOperator : SingleCoreClient
{
    public GroupOperator(SimFabric fabric, IReadOnlyList<string> servers, SimClock clock)
        : base(
            fabric,
            clock,
            "operator",
            new ClientSettings
            {
                Servers = servers,
                Name = "operator",
                SessionTimeoutMillis = 5_000,
            }
        ) => WakeSoon();

    /// <summary>The number of unanswered commands.</summary>
    public int Open { get; private set; }

    /// <summary>The number of successful commands.</summary>
    public int Done { get; private set; }

    /// <summary>The last refusal, or an empty string.</summary>
    public string Refusal { get; private set; } = "";

    /// <summary>Gets a value indicating whether the last command was refused because disks were full, or the release of a member was unknown.</summary>
    public bool MustRetry { get; private set; }

    public void Create(
        string group,
        string protocol,
        int partitions,
        int replicas = 0,
        string storage = GroupRow.Disk,
        bool isAsynchronous = false,
        bool isByKey = false
    ) => Submit(GroupOperation.Create, w =>
        {
            w.Text(group);
            w.Text(protocol);
            w.Int32(partitions);
            w.Int32(replicas);
            w.Text(storage);
            w.Bool(isAsynchronous);
            GroupRow.WriteOptions(w, [], isByKey);
        });

    public void Delete(string group) => Submit(GroupOperation.Delete, w => w.Text(group));

    public void ForceDelete(string group) => Submit(GroupOperation.Delete, w =>
        {
            w.Text(group);
            w.Bool(true);
        });

    public void SetReplicas(string group, int replicas) => Submit(GroupOperation.SetReplicas, w =>
        {
            w.Text(group);
            w.Int32(replicas);
        });

    public void Promote(string group, int partition, int member) => Submit(GroupOperation.Promote, w =>
        {
            w.Text(group);
            w.Int32(partition);
            w.Byte((byte)member);
        });

    public void Balance() => Submit(GroupOperation.Balance, static w => w.Bool(true));

    public void Leave()
    {
        Core.Close();
        WakeSoon();
    }

    private void Submit(GroupOperation operation, Action<ByteWriter> arguments)
    {
        Open++;
        MustRetry = false;
        Core.Commands.Submit(new OperatorCommand(this, operation, arguments) { WaitsIndefinitely = true });
        WakeSoon();
    }

    /// <summary>An operator command.</summary>
    private sealed class OperatorCommand(GroupOperator owner, GroupOperation operation, Action<ByteWriter> arguments)
        : Command(PrimitiveKind.Groups, "groups"u8.ToArray(), (byte)operation)
    {
        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into) => arguments(into);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            owner.Open--;
            if (code == AnswerCode.Done)
                owner.Done++;
            else
            {
                owner.Refusal = $"{operation}: {code} {rest.Text()}";
                owner.MustRetry = code == AnswerCode.NoRoom || owner.Refusal.Contains("may run an older release", StringComparison.Ordinal);
            }
        }

        protected internal override void OnOutcomeUnknown(string reason) => owner.Open--;
    }
}

using Quorate.Client.Core;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Groups;

/// <summary>A machine with an operator that creates and deletes groups.</summary>
internal sealed class GroupOperator : IEventLog
{
    private readonly SimFabric _fabric;
    private readonly Turns _turns;
    private readonly ClientCore _core;

    public GroupOperator(SimFabric fabric, IReadOnlyList<string> servers, SimClock clock)
    {
        _fabric = fabric;
        _turns = new Turns(this, fabric, clock);
        var settings = new ClientSettings { Servers = servers, Name = "operator", SessionTimeoutMillis = 5_000 };
        _core = new ClientCore(_turns.Network, settings, this);
        Wake();
    }

    /// <summary>Words that no member has answered yet.</summary>
    public int Open { get; private set; }

    /// <summary>What a member did not like.</summary>
    public string Refusal { get; private set; } = "";

    public void Create(string group, string protocol, int partitions, int replicas = 0, string storage = GroupRow.Disk,
        bool isAsynchronous = false) =>
        Submit(GroupOperation.Create, w =>
        {
            w.Text(group);
            w.Text(protocol);
            w.Int32(partitions);
            w.Int32(replicas);
            w.Text(storage);
            w.Bool(isAsynchronous);
        });

    public void Delete(string group) => Submit(GroupOperation.Delete, w => w.Text(group));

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

    public void Leave()
    {
        _core.Close();
        Wake();
    }

    public void Log(LogEvent kind, int level, string text)
    {
        if (_fabric.Trace.Verbose) _fabric.Trace.Line(_fabric.Schedule.NowMicros, "operator", text);
    }

    private void Submit(GroupOperation operation, Action<ByteWriter> arguments)
    {
        Open++;
        _core.Commands.Submit(new OperatorCommand(this, operation, arguments) { WaitsIndefinitely = true });
        Wake();
    }

    private void Wake() => _turns.WakeAt(_fabric.Schedule.NowMicros + 1);

    /// <summary>An operator command.</summary>
    private sealed class OperatorCommand(GroupOperator founder, GroupOperation operation, Action<ByteWriter> arguments)
        : Command(PrimitiveKind.Groups, "groups"u8.ToArray(), (byte)operation)
    {
        internal override bool IsWanted => true;

        internal override void Write(ByteWriter into) => arguments(into);

        internal override void OnAnswer(AnswerCode code, ref ByteReader rest)
        {
            founder.Open--;
            if (code != AnswerCode.Done) founder.Refusal = $"{operation}: {code} {rest.Text()}";
        }

        /// <summary>It may have been done: said again, a member says that there is such a group.</summary>
        protected internal override void OnOutcomeUnknown(string reason) => founder.Open--;
    }

    /// <summary>Polls the client in its machine's turns.</summary>
    private sealed class Turns(GroupOperator founder, SimFabric fabric, SimClock clock) : ClientTurns(fabric, clock)
    {
        protected override void Begin(Instant now) => founder._core.BeginTurn(now);

        protected override long Poll(Instant now) => founder._core.Poll(now);
    }
}

using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;
using Quorate.Storage;

namespace Quorate.Simulation.Core;

/// <summary>A simulated member that runs one real protocol core on real storage, with a minimal host in place of the runtime.</summary>
internal abstract class StoredNode : SimMachine
{
    private readonly Schedule _schedule;
    private readonly Trace _trace;
    private protected Outbox _outbox = new();
    private protected MemberStore? _store;
    private protected PartitionLog? _log;
    private protected EntryFetch? _applying;
    private protected Ticket _reported;
    private protected long _deliverTo;
    private protected bool _alive;

    protected StoredNode(Schedule schedule, Trace trace, int number, SimClock clock, SimDisk disk)
        : base(schedule, number, clock, disk) => (_schedule, _trace) = (schedule, trace);

    public override bool Alive => _alive;
    public override MemberStore? Store => _store;
    public long Applied { get; protected set; }
    public virtual ulong Run => _store!.Identity.Run;

    protected override Picture.RunTimeline? Timeline => _trace.Timeline;

    /// <summary>The core, or null if it has not started.</summary>
    protected abstract IProtocolCore? RunningCore { get; }

    /// <summary>Opens the storage. At the first start, the group is formed between this call and <see cref="Begin"/>.</summary>
    public abstract void Open();

    /// <summary>Recovers the log and starts the core.</summary>
    public abstract void Begin();

    protected override void Boot()
    {
        Open();
        Begin();
    }

    public override void Note(Severity level, string text)
    {
        Timeline?.Happens("n" + Number, Picture.TimelineMarkKind.Note, _schedule.NowMicros, text);
        if (_trace.Verbose)
            _trace.Line(_schedule.NowMicros, "n" + Number, text);
    }

    /// <summary>Checks the invariants and processes the outbox after each step of the core.</summary>
    protected abstract void Stepped();

    protected abstract void Release(Ticket durable);

    /// <summary>Reports newly durable writes to the core, and returns whether there were any.</summary>
    protected bool ProcessDurable()
    {
        if (RunningCore is not { } core)
            return false;
        var durable = _log!.Durable;
        if (durable <= _reported)
            return false;
        _reported = durable;
        Release(durable);
        core.Durable(Now, durable, _outbox);
        Stepped();
        return true;
    }

    /// <summary>Reads the next delivered entry. Returns false if there is none, or if it must first be read from the disk.</summary>
    protected bool TryReadDelivered(out EntryView entry)
    {
        entry = default;
        if (Applied >= _deliverTo)
            return false;
        var read = _applying!.Read(Applied + 1, out entry);
        if (read == EntryRead.Later && !_applying.IsReading)
        {
            _applying.Begin(Applied + 1, Math.Min(_deliverTo, _log!.Map.LastWithin(Applied + 1, 64 * 1024)));
            read = _applying.Read(Applied + 1, out entry);
        }
        if (read == EntryRead.Gone)
            throw new BreachException("DeliveredReadable", $"n{Number} cannot read delivered entry {Applied + 1}");
        return read != EntryRead.Later;
    }
}

using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Sessions;

/// <summary>Collects the proposals of one turn for the consensus core, and limits their size.</summary>
internal sealed class SessionProposals(SessionContext context)
{
    private readonly PayloadChunks _chunks = new();
    private readonly ByteWriter _command = new(1024);
    private TurnMeter.Claim _claim;

    public List<Proposal> Pending { get; } = [];

    /// <summary>Gets the sizes of the last, the smallest and the largest command proposed, or -1 before the first.</summary>
    public (int Last, int Least, int Most) Sizes { get; private set; } = (-1, -1, -1);

    /// <summary>Gets a value indicating whether the meter has refused a proposal in this turn.</summary>
    public bool AwaitsMeter { get; private set; }

    public void BeginTurn() => AwaitsMeter = false;

    /// <summary>Determines whether a command that is ready may be prepared now, given the bytes that the core still accepts.</summary>
    public bool MayPrepare(long budget)
    {
        if (!Fits(budget))
            return false;
        bool mayStep = context.Meter.MayStep(TurnActivity.Preparing, ref _claim);
        AwaitsMeter |= !mayStep;
        return mayStep;
    }

    /// <summary>Returns whether the bytes that the core still accepts are enough for the largest entry (sessions.md §2.4).</summary>
    public bool Fits(long budget) => budget >= context.Options.MaxEntryBytes;

    /// <summary>Returns the cleared buffer for the next command.</summary>
    public ByteWriter BeginCommand()
    {
        _command.Clear();
        return _command;
    }

    /// <summary>Proposes what was written since <see cref="BeginCommand"/>, and returns its size.</summary>
    public int ProposeCommand()
    {
        var (_, min, max) = Sizes;
        int size = _command.Length;
        Sizes = (size, min < 0 ? size : Math.Min(min, size), Math.Max(max, size));
        bool counts = Command.TakesZxid((CommandKind)_command.Written[0]);
        Pending.Add(new Proposal(ProposalIds.Command, ProposalKind.Command, _chunks.Copy(_command.Written), Counts: counts));

        context.Meter.Spend(Work.Request + 2L * size); // it is also checksummed, logged and sent
        return size;
    }

    /// <summary>Proposes a command that every member validates at apply (sessions.md §8), and returns its size.</summary>
    public int ProposeOrdered(Command command, ReadOnlySpan<byte> body)
    {
        command.Member = context.Self.Value;
        command.Stamp = Math.Max(command.Stamp, context.WallMillis);
        command.WriteHeader(BeginCommand());
        _command.Bytes(body);
        return ProposeCommand();
    }

    public void Trim(int maxBytes) => _command.Trim(maxBytes);
}

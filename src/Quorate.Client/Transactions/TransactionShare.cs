using Quorate.Wire;

namespace Quorate.Client;

/// <summary>The parts of a transaction that belong to one partition.</summary>
internal sealed class TransactionShare(PartitionClient client)
{
    /// <summary>The indexes of the parts that keep a time to live, as the members have encoded them.</summary>
    private byte[] _keptTtls = [];

    public PartitionClient Client => client;

    /// <summary>Gets the view of each part.</summary>
    public List<DataRows> Parts { get; } = [];

    public ByteWriter Arguments { get; } = new();

    /// <summary>Gets the partition's number, which is 0 for the root.</summary>
    public int Partition => client.Session!.Partition;

    /// <summary>Merges the shares of slots that are in the same partition. It may first have to ask the root for their routes.</summary>
    public static async Task<IReadOnlyList<TransactionShare>> JoinAsync(
        IReadOnlyList<TransactionShare> shares,
        CancellationToken cancellationToken
    )
    {
        var joined = new List<TransactionShare>();
        foreach (var share in shares)
        {
            if (share.Client.Session is not { HasEnded: false })
                await ConnectWait.WaitAsync(share.Client, cancellationToken).ConfigureAwait(false);
            if (joined.Find(j => j.Client.Session == share.Client.Session) is { } same)
                same.Add(share);
            else
                joined.Add(share);
        }
        return joined;
    }

    /// <summary>Gets the share that a primitive belongs to, and adds it to the list if it is new.</summary>
    public static TransactionShare Of(DataRows rows, List<TransactionShare> shares)
    {
        var share = shares.Find(s => s.Client == rows.Client);
        if (share is null)
        {
            share = new TransactionShare(rows.Client);
            shares.Add(share);
        }
        return share;
    }

    private void Add(TransactionShare other)
    {
        Arguments.Bytes(other.Arguments.Written);
        Parts.AddRange(other.Parts);
    }

    public void Add(DataRows rows, DataOperation operation, Action<ByteWriter> arguments)
    {
        var own = new ByteWriter();
        rows.WriteFence(own);
        arguments(own);
        new TransactionPart
        {
            Kind = rows.Kind,
            Name = rows.NameBytes,
            Operation = (byte)operation,
            Arguments = own.Written,
        }.Write(Arguments);
        Parts.Add(rows);
    }

    /// <summary>Writes the parts, and the transaction's ticket if it has one. Members that issued no ticket would refuse it.</summary>
    public void Write(ByteWriter into, long ticket)
    {
        WriteParts(into);
        if (ticket != 0)
            into.Int64(ticket);
    }

    public void WriteParts(ByteWriter into)
    {
        into.Int32(Parts.Count);
        into.Bytes(Arguments.Written);
    }

    /// <summary>Begins a command on the kind of transactions, with the name of one of the parts.</summary>
    public DataCall Begin()
    {
        var call = client.Calls.Begin(new DataRows(client, PrimitiveKind.Transaction, Parts[0].Name));
        call.Parts = Parts;
        return call;
    }

    /// <summary>Reports the kept times to live. That waits for the commit, because a prepared share may still be aborted.</summary>
    public void OnCommitted()
    {
        for (var r = new ByteReader(_keptTtls); r.Remaining >= sizeof(int); )
            if (Parts.ElementAtOrDefault(r.Int32()) is { } view)
                TimesToLive.OnKept(view);
    }

    /// <summary>Returns Done, No if a row that was read has changed, or Busy if another transaction locked it. Otherwise throws.</summary>
    public AnswerCode ReadResult(bool isDone, ReadOnlySpan<byte> answer)
    {
        if (isDone)
        {
            _keptTtls = answer.ToArray();
            return AnswerCode.Done;
        }
        var r = new ByteReader(answer);
        int part = r.Int32();
        var code = (AnswerCode)r.Byte();
        if (code is AnswerCode.No or AnswerCode.Busy)
            return code;
        throw (uint)part < (uint)Parts.Count ? Parts[part].Refusal(code, "") : Parts[0].Unreadable();
    }
}

using Quorate.Protocols.PrimaryBackup;

namespace Quorate.Simulation.Explore;

/// <summary>A query in flight from a replica to the root.</summary>
internal sealed class CatalogQuery(Payload query) : ProtocolMessage
{
    public Payload Query { get; } = query;
}

/// <summary>Encodes primary-backup messages and catalog queries.</summary>
internal sealed class ExploredBackupCodec : IProtocolCodec
{
    private const byte Asks = 0xFF;
    private readonly PrimaryBackupCodec _codec = new();

    public EntryRead Encode(ProtocolMessage message, IEntrySource entries, ByteWriter into)
    {
        if (message is not CatalogQuery asked)
            return _codec.Encode(message, entries, into);
        into.Byte(Asks);
        into.Bytes(asked.Query.Span);
        return EntryRead.Here;
    }

    public ProtocolMessage? Decode(ReadOnlySpan<byte> bytes, PayloadChunks chunks, BodyHandle body) =>
        bytes[0] == Asks ? new CatalogQuery(Payload.Of(bytes[1..].ToArray())) : _codec.Decode(bytes, chunks, body);
}

/// <summary>
/// A core that learns its role at startup. Member 1 acts as a root that never loses data: it stores each row as a record and
/// publishes it only when it is durable. The other members are primary-backup replicas.
/// </summary>
internal sealed class ExploredBackupMember(PrimaryBackupOptions options, View founded) : IProtocolCore
{
    private long _records;
    private Ticket _written;

    /// <summary>The replica's core, or null for the root.</summary>
    public PrimaryBackupCore? Core { get; private set; }

    public View Row { get; private set; } = founded;

    public void Start(Instant now, Recovered recovered, Outbox outbox)
    {
        if (recovered.Self.Value != 1)
        {
            Core = new PrimaryBackupCore(options);
            Core.Start(now, recovered, outbox);
            return;
        }
        _records = recovered.Records.Count;
        if (_records > 0)
            Row = View.Decode(recovered.Records[^1].Span)!;
    }

    public void Receive(Instant now, Sender from, ProtocolMessage message, Outbox outbox)
    {
        if (Core is { } replica)
            replica.Receive(now, from, message, outbox);
        else if (message is CatalogQuery asked && ViewRequest.Decode(asked.Query.Span) is { } request && !Judge(request, outbox))
            outbox.Send(from.Id, new ViewNews(Row.Encode()), _written);
    }

    /// <summary>Decides a request. If that changes the row, publishes the new row and returns true.</summary>
    public bool Judge(ViewRequest request, Outbox outbox)
    {
        var row = ViewRules.Decide(Row, request).View;
        if (ReferenceEquals(row, Row))
            return false;
        Row = row;
        _written = outbox.PersistRecord(++_records, row.Encode());
        foreach (var incarnation in row.InSync.Concat(row.Eligible).Concat(row.Learners))
            outbox.Send(incarnation.Id, new ViewNews(row.Encode()), _written);
        return true;
    }

    /// <summary>At the root, elects the proposal's target as if all other replicas had gone silent.</summary>
    public void Propose(Instant now, ReadOnlySpan<Proposal> proposals, Outbox outbox)
    {
        if (Core is { } replica)
            replica.Propose(now, proposals, outbox);
        else
        {
            var of = Row.IncarnationOf(proposals[0].Target);
            var silent = Row.InSync.Where(s => s != of).ToArray();
            Judge(
                new ViewRequest(ViewRequestKind.Elect, Of: of)
                {
                    Term = Row.Term,
                    Version = Row.Version,
                    Silent = silent,
                },
                outbox
            );
        }
    }

    public void Durable(Instant now, Ticket upTo, Outbox outbox) => Core?.Durable(now, upTo, outbox);

    public void Wake(Instant now, Outbox outbox) => Core?.Wake(now, outbox);

    public long NextWake => Core?.NextWake ?? Instant.Never;

    public ReplicaStatus StatusAt(Instant now) => Core?.StatusAt(now) ?? default;

    public ClusterConfiguration Configuration => Core?.Configuration ?? ClusterConfiguration.None;

    public IProtocolCore Fork() =>
        new ExploredBackupMember(options, Row)
        {
            Core = (PrimaryBackupCore?)Core?.Fork(),
            _records = _records,
            _written = _written,
        };

    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        if (Core is { } replica)
            replica.AddTo(ref print, now, durable);
        else
            print.Add(Row.Encode().Span);
    }

    public void CheckInvariants() => Core?.CheckInvariants();
}

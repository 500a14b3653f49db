namespace Quorate.Runtime.Frontends;

/// <summary>A requested change and its outcome, as recorded in the audit log.</summary>
/// <param name="Who">The user, certificate name or identity; otherwise the client's address.</param>
/// <param name="From">The client's address and port, or an empty string for this process.</param>
/// <param name="Outcome">"done", or the reason for the failure.</param>
/// <param name="Zxid">The version of the change, or 0 if there is none.</param>
internal readonly record struct AuditedChange(string Who, string From, string What, string Name, string Outcome, long Zxid = 0)
{
    /// <summary>Gets the group of the data, or <see langword="null"/> for the default group.</summary>
    public string? Group { get; init; }

    /// <summary>Gets the id that the steps of a transaction across partitions share, or <see langword="null"/>.</summary>
    public string? Transaction { get; init; }
}

/// <summary>Records who changed what. It may be called on any thread, and never blocks.</summary>
internal interface IAudit
{
    const string Done = "done";
    const string Refused = "refused: ";
    const string Unknown = "unknown: the client left before it was decided";

    /// <summary>The name of an HTTP client with the operator's key, and of the application around a member.</summary>
    const string Operator = "operator";

    /// <summary>The name under which a leader changes the membership by itself (joining.md §5).</summary>
    const string Autopilot = "(autopilot)";

    /// <summary>Gets the name under which a certificate is recorded. It must not pass for the operator or the autopilot.</summary>
    static string NameOf(string certificate) => certificate is Operator or Autopilot ? "CN=" + certificate : certificate;

    void Changed(in AuditedChange change);
}

/// <summary>Tracks one client's pending requests in the order in which they are decided, and audits their outcomes.</summary>
internal sealed class AuditedClient(IAudit audit, Connection connection)
{
    private readonly Queue<Request> _open = new();
    private SortedList<long, Request>? _postponed;

    private readonly record struct Request(string Who, string What, string Name, string? Transaction);

    /// <summary>Gets or sets the group that the client is connected to; empty or <see langword="null"/> for the default group.</summary>
    public string? Group { get; set; }

    /// <summary>Adds a pending request. If <paramref name="what"/> is empty, it only keeps its position and is not audited.</summary>
    public void Begin(string who, string what, string name, string? transaction = null) => _open.Enqueue(new(who, what, name, transaction));

    /// <summary>Audits the outcome of the oldest pending request.</summary>
    public void End(string outcome, long zxid)
    {
        if (_open.TryDequeue(out var change))
            Write(change, outcome, zxid);
    }

    /// <summary>Takes the oldest one out of the order, because its outcome depends on a further step.</summary>
    /// <param name="number">Identifies it for <see cref="EndPostponed"/>.</param>
    public void Postpone(long number)
    {
        if (_open.TryDequeue(out var change))
            (_postponed ??= [])[number] = change;
    }

    public void EndPostponed(long number, string outcome, long zxid)
    {
        if (_postponed is not null && _postponed.Remove(number, out var change))
            Write(change, outcome, zxid);
    }

    /// <summary>Audits a request that was refused before it became pending.</summary>
    public void Refuse(string who, string what, string name, string outcome, string? transaction = null) =>
        Write(new(who, what, name, transaction), outcome, 0);

    /// <summary>Audits all pending requests as unknown, because the client has disconnected.</summary>
    public void Leave()
    {
        while (_postponed is { Count: > 0 })
            EndPostponed(_postponed.GetKeyAtIndex(0), IAudit.Unknown, 0);
        while (_open.TryDequeue(out var change))
            Write(change, IAudit.Unknown, 0);
    }

    private void Write(Request change, string outcome, long zxid)
    {
        if (change.What.Length == 0)
            return;
        string from = connection.RemoteAddress;
        audit.Changed(
            new AuditedChange(change.Who.Length > 0 ? change.Who : from, from, change.What, change.Name, outcome, zxid)
            {
                Group = string.IsNullOrEmpty(Group) ? null : Group,
                Transaction = change.Transaction,
            }
        );
    }
}

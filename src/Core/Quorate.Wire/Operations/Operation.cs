namespace Quorate.Wire;

/// <summary>How a request reaches a member. An operation code is unique only within its path and its kind of primitive.</summary>
internal enum RequestPath : byte
{
    /// <summary><see cref="ClientFrame.Command"/>: ordered in the log.</summary>
    Command,

    /// <summary><see cref="ClientFrame.Ask"/>: answered by the member that receives it.</summary>
    Ask,

    /// <summary><see cref="ClientFrame.Watch"/> and <see cref="ClientFrame.Follow"/>. The operation code is 0.</summary>
    Watch,

    /// <summary>A <see cref="GossipFrame"/>, which is the operation code. One row covers every kind of primitive.</summary>
    Gossip,

    /// <summary>A backup connection. The row of <see cref="BackupFrame.Hello"/> covers all of its requests.</summary>
    Backup,

    /// <summary>A ZooKeeper request that needs a permission in addition to its access list. The code is ZooKeeper's.</summary>
    ZooKeeper,

    /// <summary>A request for an <see cref="Operation.Route"/>. The operation code is an <see cref="HttpVerb"/>.</summary>
    Http,
}

/// <summary>The HTTP methods, which serve as the operation codes of HTTP routes.</summary>
internal enum HttpVerb : byte
{
    Get = 1,
    Head,
    Post,
    Put,
    Delete,
}

/// <summary>The permission that an operation requires on the name that it addresses.</summary>
internal enum Permission : byte
{
    /// <summary>Every client that was admitted. Releasing what the session itself holds is always allowed.</summary>
    None,
    Read,
    Write,
    Hold,

    /// <summary>Creating, changing and deleting groups.</summary>
    Manage,

    /// <summary>A client that may take a lock must see its wait queue in order to wait.</summary>
    ReadOrHold,

    /// <summary>A client that may take from a queue or arrive at a barrier must see it in order to wait.</summary>
    ReadOrWrite,

    /// <summary>Seeing and ending sessions, and bypassing the function of a custom primitive.</summary>
    Administer,

    /// <summary>A backup, which reads every name, and also bypasses znode ACLs.</summary>
    AdministerAndReadAll,

    /// <summary>A write whose answer is the stored value.</summary>
    ReadAndWrite,

    /// <summary>Read or write permission on at least one prefix, for an operation that stores data but addresses no name.</summary>
    SomeData,

    /// <summary>Read for a <see cref="TopicRole.Subscriber"/>; write for a <see cref="TopicRole.Answerer"/>, which sends replies.</summary>
    ByTopicRole,

    /// <summary>Only members send it. It is refused from every client, with or without a users file.</summary>
    MemberOnly,
}

/// <summary>Classifies a write by the capacity that it needs, in ascending order. A full disk refuses every write that needs any.</summary>
internal enum CapacityNeed : byte
{
    /// <summary>The write deletes, releases or finishes something. It is never refused for lack of capacity.</summary>
    None,

    /// <summary>The write coordinates clients (a lock, a fence mark, a queue take). It may use the memory reserve.</summary>
    Reserve,

    /// <summary>The write adds data. It is refused while the memory budget of a replica is used up.</summary>
    Data,

    /// <summary>The write adds data that must leave memory for other data. It is refused when a replica's budget is nearly used up.</summary>
    Headroom,
}

/// <summary>Describes the arguments of an operation, and the checks that apply to it.</summary>
[Flags]
internal enum OperationTraits : ushort
{
    None = 0,

    /// <summary>The arguments begin with a <see cref="FenceMark"/>.</summary>
    Fenced = 1,

    /// <summary>It may be a <see cref="TransactionPart"/>.</summary>
    InTransaction = 2,

    /// <summary>A list of <see cref="DataChange"/> follows the fence. The changes decide how much space it needs.</summary>
    HasChanges = 4,

    /// <summary>It carries <see cref="TransactionPart"/>s, each of which needs its own permission and space.</summary>
    HasParts = 8,

    /// <summary>The arguments begin with a group's name, which permissions and the audit log use instead of the catalog's.</summary>
    NamesGroup = 16,

    /// <summary>Its parts only name the rows that the transaction will read or write, so either permission is enough.</summary>
    PartsOnlyName = 32,

    /// <summary>An HTTP route that serves stored data, which web pages of other sites may not even read.</summary>
    ServesData = 64,

    /// <summary>An HTTP route for health probes or metrics. It is admitted even when the limit of requests is reached.</summary>
    Probe = 128,

    /// <summary>It keeps locks, reservations or a decision. These are bounded for a user that may not write its parts.</summary>
    Holds = 256,

    /// <summary>An HTTP route that serves stored data to any caller, unless the member has a secret (secret.md §4).</summary>
    PublicData = 512,
}

/// <summary>
/// One row of the <see cref="OperationTable"/>. The kind is Session for gossip and HTTP requests. The name is the audit log's <c>what</c>;
/// operators search for it, so it never changes. The capacity does not count the operation's changes and parts.
/// </summary>
internal sealed record Operation(
    RequestPath Path,
    PrimitiveKind Kind,
    byte Code,
    string Name,
    Permission Permission,
    CapacityNeed Capacity,
    OperationTraits Traits
)
{
    /// <summary>Whether it can change stored data. These operations appear in the audit log.</summary>
    public bool Writes { get; } =
        Path switch
        {
            RequestPath.Command => Kind != PrimitiveKind.Session,
            RequestPath.ZooKeeper => true,
            RequestPath.Gossip => Permission != Permission.Read,
            RequestPath.Http => (HttpVerb)Code is not (HttpVerb.Get or HttpVerb.Head),
            _ => false,
        };

    /// <summary>The template of an HTTP route, below the prefix at which the member is mapped. It is empty for other requests.</summary>
    public string Route { get; init; } = "";

    /// <summary>The method of an HTTP request, such as <c>PUT</c>. It is empty for other requests.</summary>
    public string Method { get; } = Path == RequestPath.Http ? ((HttpVerb)Code).ToString().ToUpperInvariant() : "";

    public bool Has(OperationTraits trait) => (Traits & trait) != 0;

    public override string ToString() => Path == RequestPath.Http ? $"{Method} {Route}" : Name;
}

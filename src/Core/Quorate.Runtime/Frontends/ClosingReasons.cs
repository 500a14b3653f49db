namespace Quorate.Runtime.Frontends;

/// <summary>The reasons that are logged when a frontend closes a connection.</summary>
internal static class ClosingReasons
{
    public const string HandshakeTimeout = "it did not open a session in time";
    public const string NotServing = "this member is not serving";
    public const string AwaitsOldLocks =
        ": after a restore or a recovery, clients are admitted when the old locks have timed out, which takes 40 s by default";
    public const string NeedsQuorum = "this member is in read-only mode, which the client has not enabled";
    public const string ReplicatedSession =
        "this member is in read-only mode, and its session needs a quorum: "
        + "it owns an ephemeral node, is not valid at this member, or has another password";
    public const string ReadOnlyBehind = "this member is in read-only mode, and the client has seen newer data";
    public const string ReadOnlyEnded = "read-only mode has ended";
    public const string ReadOnlyExpired = "it sent nothing for its whole session timeout in read-only mode";
    public const string ReadOnlyMoved = "its read-only session has a newer connection";
    public const string NotZooKeeper = "it does not speak ZooKeeper's protocol";
    public const string NotQuorate = "it does not speak Quorate's protocol";
    public const string OtherVersion = "it speaks another version of Quorate's protocol";
    public const string TypedUnavailable = "typed primitives cannot be used yet";
    public const string RequestTooLarge = "its request is larger than jute.maxbuffer allows";
    public const string Undecodable = "its request cannot be decoded";
    public const string ClientAhead =
        "it has seen changes that this cluster does not have: "
        + "the cluster was restored from older data, or the client belongs to another cluster";
    public const string DiskFull = "the disk is full: new sessions are refused until space is freed";
    public const string UnknownSession = "its session is unknown: it expired or was closed";
    public const string SessionTimedOut = "it sent nothing for its whole session timeout";
    public const string SessionRevoked = "its session was ended by an administrator";
    public const string WrongPassword = "the password of its session is wrong";
    public const string WrongUser = "the user does not exist or the password is wrong";
    public const string NoUser = "authentication is required: configure the client with a user name and password";
    public const string Revoked = "its user was removed, has a new password, or lost a permission: the client must log in again";
    public const string NeedsLogin = "it is not logged in, but its session holds a lock or an entry that requires a login";
    public const string LoginsBusy = "its password cannot be verified now, usually because too many logins are waiting: try again";
    public const string AuthFailed = "its authentication failed";
    public const string SaslFailed = "its SASL login failed";
    public const string AuthRequired = "it sent a request before it authenticated with one of the requiredAuthSchemes";
    public const string UnknownOperation = "it requested an unknown operation";
    public const string NotReading = "it is not reading its responses";
    public const string PipelineFull =
        "it sends requests without reading its responses, and the memory for them is used up: "
        + "keep fewer requests in flight, or raise clientMemoryBudget";
    public const string EventBacklog = "it reads more slowly than watch events arrive";
    public const string MemberBacklog =
        "unread responses use too much of this member's memory, and this client has been stalled the longest";
    public const string ResponseTooLarge = "its response exceeds the maximum frame size";
    public const string TooManyChannels = "it opened too many sessions on one connection, and the newest was refused";
    public const string Disconnected = "it disconnected without closing its session";
}

using Quorate.Primitives;
using Quorate.Runtime.Frontends;
using Quorate.Wire;

namespace Quorate.Typed;

/// <summary>Holds the identity of one connection, and authorizes and audits its requests.</summary>
internal sealed class ClientAccess(AccessGate gate, IGatedClient client, Connection connection)
{
    /// <summary>The maximum input, in bytes, from a client that has not logged in.</summary>
    public const int MaxLoginBytes = 4096;

    private readonly AuditedClient? _audited = gate.Audit is null ? null : new AuditedClient(gate.Audit, connection);
    private User? _user;
    private PasswordCheck? _check;

    /// <summary>The name in the audit log. The client's address is used if it is empty.</summary>
    private string _auditName = IAudit.NameOf(connection.Certificate);

    /// <summary>Whether a password is being verified. The connection decodes nothing more until that is done.</summary>
    public bool IsLoggingIn => _check is not null;

    public bool IsAuthenticated => _user is not null;
    public string UserName => _auditName;

    /// <summary>Gets the name of the user whose permissions apply, in UTF-8, or null if the member has no users.</summary>
    public byte[]? LeaseUser => gate.Users is null || _user is null ? null : System.Text.Encoding.UTF8.GetBytes(_user.Name);

    /// <summary>Whether the client has logged in with a password or a certificate.</summary>
    public bool HasProvedIdentity => _user is { Proof: not Proof.None };

    /// <summary>Whether some answers to this user must not contain stored values (<see cref="MayRead"/>).</summary>
    public bool WritesUnreadNames => _user is { Rights.WritesUnreadNames: true };

    /// <summary>Whether the client has logged in as a user who may manage every group.</summary>
    public bool ManagesEverything => Restrictions is null && _user?.Rights.Allows(Right.Manage, []) == true;

    internal LinkedListNode<ClientAccess>? Node { get; set; }

    /// <summary>Starts a login with a password. <paramref name="completed"/> is called in a later turn, unless the client leaves.</summary>
    /// <returns><see langword="false"/> if the member has no users, so that there is nothing to wait for.</returns>
    public bool BeginLogin(string name, string password, Action<LoginResult> completed)
    {
        if (gate.Users is not { } users)
            return name == User.MemberName && !TryLogInAsMember(password, completed);
        var claimed = Find(name, Proof.Password);
        _check = new PasswordCheck(name, claimed, password, result =>
        {
            if (_check is null)
                return;
            _check = null;
            var user = Find(name, Proof.Password);
            if (user?.Secret != claimed?.Secret)
                result = LoginResult.Busy; // the users changed while the password was verified
            if (result == LoginResult.Accepted)
            {
                _user = user;
                _auditName = name;
            }
            completed(result);
        });
        users.Verify(_check);
        return true;
    }

    /// <summary>
    /// Checks whether the socket must not be read until the login completes. It is read up to a limit, because only a read shows that
    /// the client has left and that its password need not be hashed.
    /// </summary>
    public bool MustPause(int undecodedBytes) => IsLoggingIn && undecodedBytes > MaxLoginBytes;

    /// <summary>Identifies a client that gave no password: by its certificate, or otherwise as <see cref="IUsers.Anyone"/>.</summary>
    /// <returns>Details for <see cref="ClosingReasons.NoUser"/>, or <see langword="null"/> if the client may go on.</returns>
    public string? Authenticate()
    {
        string? detail = Identify();
        return Restrictions?.RefuseConnection() is { } reason ? detail + ": " + reason : detail;
    }

    private AnonymousRules? Restrictions => HasProvedIdentity ? null : gate.Anonymous;

    /// <summary>Verifies a member's password at once, where there is no users file. Only a refusal is passed to the callback.</summary>
    private bool TryLogInAsMember(string password, Action<LoginResult> refused)
    {
        if (gate.Anonymous?.VerifyMember(password) is not { } result)
            return true;
        if (result == LoginResult.Accepted)
        {
            _user = User.Member;
            _auditName = User.MemberName;
        }
        else
            refused(result);
        return result == LoginResult.Accepted;
    }

    private string? Identify()
    {
        if (gate.Users is not { } users || _user is not null)
            return null;
        string certificate = connection.Certificate;
        _user = WithoutPassword();
        Mutants.Swap(Mutant.CertificateIsAnyUser, ref _user, users.Find(certificate) ?? _user);
        // it is not that user
        if (_user?.Proof != Proof.Certificate && users.Find(certificate) is not null)
            _auditName = "CN=" + certificate;
        if (_user is not null)
            return null;
        return certificate.Length > 0 ? $": its certificate names {certificate}, which is not a user added with --certificate" : "";
    }

    /// <returns>The refusal, or <see langword="null"/> if the request is allowed.</returns>
    public Refusal? Authorize(in ClientRequest request) =>
        Restrictions?.RefuseRequest(request) is { } reason
            ? new Refusal(AnswerCode.NotAllowed, reason)
            : AccessGate.Authorize(gate.Users is null ? User.Unrestricted : _user ?? User.Unknown, request);

    /// <summary>Checks whether an authorized command must be marked with <see cref="TransactionLog.ByReader"/>.</summary>
    public bool HoldsAsReader(in ClientRequest request) => _user is { } user && PermissionRules.HoldsAsReader(user.Rights, request);

    /// <summary>
    /// Determines whether the client may resume a session. Without this rule a removed user could return as <see cref="IUsers.Anyone"/>,
    /// and keep its locks forever.
    /// </summary>
    public bool MayResume(RowStore space, long session) =>
        _user is not { Proof: Proof.None, Rights: var rights }
        || !space.OwnedBy(session).Any((kind, name) => !PermissionRules.MayOwn(rights, kind, name));

    /// <inheritdoc cref="UserRights.ReadablePrefixes"/>
    public IReadOnlyList<byte[]> ReadablePrefixes =>
        (gate.Users is null ? User.Unrestricted : _user ?? User.Unknown).Rights.ReadablePrefixes;

    /// <inheritdoc cref="UserRights.LockPrefixes"/>
    public IReadOnlyList<byte[]> LockPrefixes => (gate.Users is null ? User.Unrestricted : _user ?? User.Unknown).Rights.LockPrefixes;

    public bool MayRead(ReadOnlySpan<byte> name) => gate.Users is null || _user?.Rights.Allows(Right.Read, name) == true;

    /// <summary>Records an accepted write. Its line is written by the matching <see cref="AuditOutcome"/>, in the same order.</summary>
    public void AuditAccepted(in ClientRequest request) =>
        _audited?.Begin(
            _auditName,
            AccessGate.IsAudited(request, isRefused: false) ? request.OperationName : "",
            request.AuditedName(),
            request.AuditedTransaction()
        );

    /// <summary>Names the group that the following requests apply to.</summary>
    public void AuditIn(string? group) => _audited?.Group = group;

    public void AuditOutcome(AnswerCode code, long zxid) => _audited?.End(OutcomeOf(code, ""), zxid);

    /// <summary>Takes the place of <see cref="AuditOutcome"/> for a command that waits until its fence is confirmed.</summary>
    public void AuditLater(long number)
    {
        Mutants.Run(Mutant.FenceAuditedEarly, () => AuditOutcome(AnswerCode.Unconfirmed, 0));
        _audited?.Postpone(number);
    }

    /// <summary>Writes the line of a command that was passed to <see cref="AuditLater"/>.</summary>
    public void AuditPostponed(long number, AnswerCode code, long zxid, string reason = "") =>
        _audited?.EndPostponed(number, OutcomeOf(code, reason), zxid);

    /// <summary>Records a refused request that is audited, unless the client will simply send it again.</summary>
    public void AuditRefused(in ClientRequest request, Refusal refusal)
    {
        if (refusal.Code != AnswerCode.Busy && refusal != Refusal.SendAgain && AccessGate.IsAudited(request, isRefused: true))
            _audited?.Refuse(
                _auditName,
                request.OperationName,
                request.AuditedName(),
                IAudit.Refused + refusal.Reason,
                request.AuditedTransaction()
            );
    }

    /// <summary>Records a gossip write, which is answered at once: with a code, and with a reason unless the code is Done.</summary>
    public void AuditAnswered(in ClientRequest request, ReadOnlySpan<byte> answer)
    {
        if (_audited is null || !AccessGate.IsAudited(request, isRefused: false))
            return;
        var r = new ByteReader(answer);
        var code = (AnswerCode)r.Byte();
        if (code != AnswerCode.Done)
        {
            AuditRefused(request, new(code, r.Text()));
            return;
        }
        AuditAccepted(request);
        AuditOutcome(code, 0);
    }

    /// <summary>Releases everything that the gate keeps for the connection.</summary>
    public void Leave()
    {
        if (_check is not null)
            gate.Users!.Cancel(_check);
        _check = null;
        _audited?.Leave();
        gate.Forget(this);
    }

    /// <summary>
    /// Applies changed users. A connection that lost its login or any permission is closed, which ends its watches, subscriptions and
    /// waiting reads in one step. Its client connects again, and each of them is then authorized anew.
    /// </summary>
    internal void Recheck()
    {
        if (_user is not { } before || Node is null)
            return;
        var now = before.Proof == Proof.Password ? Find(before.Name, Proof.Password) : WithoutPassword();
        bool stays = now is not null && now.Name == before.Name && now.Secret == before.Secret && now.Rights.Includes(before.Rights);
        _user = stays ? now : before with { Rights = UserRights.None };
        if (!stays)
            client.Revoke();
    }

    private static string OutcomeOf(AnswerCode code, string reason) =>
        code != AnswerCode.Busy && reason.Length > 0 ? IAudit.Refused + reason
        : code == AnswerCode.Done ? IAudit.Done
        : code.ToString().ToLowerInvariant();

    private User? WithoutPassword() => Find(connection.Certificate, Proof.Certificate) ?? Find(IUsers.Anyone, Proof.None);

    private User? Find(string name, Proof proof) => gate.Users!.Find(name) is { } user && user.Proof == proof ? user : null;
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Tracks the client's identities: its address, its certificate and its logins (zookeeper.md §2.5). An auth or SASL request bypasses the
/// queue and applies only to requests that are read after it.
/// </summary>
internal sealed partial class ZooKeeperConnection
{
    private byte[] _identities;
    private ushort _identityCount = 1;
    private bool _isAdmitted;
    private SaslExchange? _sasl;

    private AuthenticationRules Authentication => _frontend.Options.Authentication;

    /// <summary>
    /// Checks access with the identities that the connection had when a request was read. Pairs are in arrival order, so an earlier set is
    /// the same blob with a smaller count.
    /// </summary>
    private bool Allowed(int access, int perms, ushort identities)
    {
        if (identities == _identityCount)
            return _frontend.Tree.Allows(access, perms, _identities);
        BinaryPrimitives.WriteUInt16LittleEndian(_identities, identities);
        bool allowed = _frontend.Tree.Allows(access, perms, _identities);
        BinaryPrimitives.WriteUInt16LittleEndian(_identities, _identityCount);
        return allowed;
    }

    private void Authenticate(int xid, ref JuteReader r)
    {
        _frontend.Scratch.Clear();
        r.Int();
        var scheme = r.String(_frontend.Scratch, out _);
        var proof = r.Buffer(out _);
        if (r.Failed)
        {
            Refuse(2, ClosingReasons.Undecodable);
            return;
        }
        byte[]? identities = AuthenticationRules.WithProof(_identities, scheme, proof, _frontend.Options);
        Out.HeaderFrame(xid, 0, identities is null ? ErrorCode.AuthFailed : ErrorCode.Ok);
        _sent++;
        if (identities is not null)
            SetIdentities(identities);
        else
            RefuseLogin(ClosingReasons.AuthFailed, ": there is no scheme " + AuditNames.Printable(Encoding.UTF8.GetString(scheme), 32));
    }

    /// <summary>Answers a SASL token (zookeeper.md, rows 113 to 119). A null token closes the connection.</summary>
    private void Sasl(int xid, ref JuteReader r)
    {
        var token = r.Buffer(out bool isNull);
        if (isNull || r.Failed)
        {
            Refuse(2, ClosingReasons.Undecodable);
            return;
        }
        int error = (_sasl ??= new SaslExchange(Authentication)).Answer(xid, token, Out, out var login);
        _sent++;
        Spend(token.Length);
        if (login is { IsAccepted: true, User: var user })
            SetIdentities(Authentication.WithSaslUser(_identities, user));
        else if (error != ErrorCode.Ok)
            RefuseLogin(ClosingReasons.SaslFailed, AuditNames.FailureOf(login));
        else if (login is not null)
            AuditLogin(ClosingReasons.SaslFailed + AuditNames.FailureOf(login));
    }

    /// <summary>Answers a request that arrives before a required login. The request does not renew the session.</summary>
    private bool RefuseAnonymous(int xid)
    {
        Out.HeaderFrame(xid, 0, ErrorCode.AuthRequired);
        RefuseLogin(ClosingReasons.AuthRequired, "");
        return true;
    }

    private void RefuseLogin(string reason, string detail)
    {
        AuditLogin(reason + detail);
        Refuse(2, reason, detail);
    }

    /// <summary>Returns the digest identity of user:password with the default algorithm.</summary>
    public static string DigestOf(string userAndPassword) => PasswordDigest.Of(userAndPassword, HashAlgorithmName.SHA1);

    private void SetIdentities(byte[] identities) =>
        (_identities, _identityCount, _isAdmitted) = (identities, Identities.CountOf(identities), Authentication.Admits(identities));

    private void WhoAmI(int xid, ushort identities)
    {
        var w = Out;
        int frame = BeginReply(xid);
        w.JuteInt(identities);
        var reader = Identities.Read(_identities);
        for (int i = 0; i < identities && reader.Next(); i++)
        {
            w.JuteBuffer(reader.Scheme);
            int colon = reader.Scheme.SequenceEqual("digest"u8) ? reader.Id.IndexOf((byte)':') : -1;
            w.JuteBuffer(colon < 0 ? reader.Id : reader.Id[..colon]);
        }
        EndReply(frame);
    }
}

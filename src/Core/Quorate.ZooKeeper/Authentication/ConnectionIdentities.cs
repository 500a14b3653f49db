using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Authenticates one client, and holds its identities: its address, its certificate and its logins (zookeeper.md §2.5). An auth or SASL
/// request bypasses the queue and applies only to requests that are read after it.
/// </summary>
internal sealed class ConnectionIdentities
{
    private readonly ReplyingConnection _client;
    private readonly ConnectionAudit? _audit;
    private SaslExchange? _sasl;

    /// <summary>The first <see cref="_loaded"/> identities. A client that reads only public nodes needs no set.</summary>
    private IdentitySet? _set;
    private int _loaded = -1;

    public ConnectionIdentities(ReplyingConnection client, ConnectionAudit? audit, byte[] initial)
    {
        _client = client;
        _audit = audit;
        Set(initial);
    }

    /// <summary>Gets the identities in the format of <see cref="Identities"/>, in the order of their arrival.</summary>
    public byte[] Encoded { get; private set; } = [];

    /// <summary>Gets the number of identities. A queued request keeps this number, so that later identities do not apply to it.</summary>
    public ushort Count { get; private set; }

    /// <summary>Gets a value indicating whether the client has logged in, or does not need to.</summary>
    public bool IsAdmitted { get; private set; }

    /// <summary>Gets the name of the client in the audit log.</summary>
    public string User => AuditNames.UserOf(Encoded, _client.Certificate);

    private AuthenticationRules Rules => _client.Frontend.Options.Authentication;

    /// <summary>Checks access with the first <paramref name="count"/> identities.</summary>
    public bool Allows(int access, int perms, ushort count) => Allows(_client.Frontend.Tree.ListOf(access), perms, count);

    /// <inheritdoc cref="Allows(int, int, ushort)"/>
    public bool Allows(in AccessList list, int perms, ushort count)
    {
        var tree = _client.Frontend.Tree;
        if (tree.AllowsEveryone(list, perms))
            return true;
        if (_loaded != count)
            tree.Load(_set ??= new(), Encoded, _loaded = count);
        return (_set!.PermsIn(list, Encoded, tree.Meter) & perms) != 0;
    }

    /// <summary>Answers an auth request.</summary>
    public void Authenticate(int xid, ref JuteReader r)
    {
        var scratch = _client.Frontend.Scratch;
        scratch.Clear();
        r.Int();
        var scheme = r.String(scratch, out _);
        var proof = r.Buffer(out _);
        if (r.Failed)
        {
            _client.Reject(ClosingReasons.Undecodable);
            return;
        }
        byte[]? identities = AuthenticationRules.WithProof(Encoded, scheme, proof, _client.Frontend.Options);
        _client.Out.HeaderFrame(xid, 0, identities is null ? ErrorCode.AuthFailed : ErrorCode.Ok);
        _client.Metrics.CountFrame();
        if (identities is not null)
            Set(identities);
        else
            RefuseLogin(ClosingReasons.AuthFailed, ": there is no scheme " + AuditNames.Printable(Encoding.UTF8.GetString(scheme), 32));
    }

    /// <summary>Answers a SASL token (zookeeper.md, rows 113 to 119). A null token closes the connection.</summary>
    /// <returns>False if the request must stay unread until the connection is resumed.</returns>
    public bool TrySasl(int xid, ref JuteReader r)
    {
        var token = r.Buffer(out bool isNull);
        if (isNull || r.Failed)
        {
            _client.Reject(ClosingReasons.Undecodable);
            return true;
        }
        _sasl ??= new SaslExchange(_client);
        bool isRepeated = _sasl.IsOver;
        if (_sasl.Answer(token) is not { } answer)
            return false;
        int error = answer.Failure is null ? ErrorCode.Ok : Rules.SaslFailure;
        WriteSaslReply(xid, error, answer.Token);
        _client.CountBytes(token.Length);
        if (answer.User is { } user)
            Set(Rules.WithSaslUser(Encoded, user));
        else if (error != ErrorCode.Ok)
            RefuseLogin(ClosingReasons.SaslFailed, ": " + answer.Failure);
        else if (answer.Failure is not null && !isRepeated)
            _audit?.RefuseLogin(User, $"{ClosingReasons.SaslFailed}: {answer.Failure}");
        return true;
    }

    /// <summary>Abandons a login in progress, because the connection has closed.</summary>
    public void Leave() => _sasl?.End();

    /// <summary>Answers a request that arrives before a required login. The request does not renew the session.</summary>
    public void RefuseAnonymous(int xid)
    {
        _client.Out.HeaderFrame(xid, 0, ErrorCode.AuthRequired);
        RefuseLogin(ClosingReasons.AuthRequired, "");
    }

    /// <summary>Answers whoAmI with the first <paramref name="count"/> identities.</summary>
    public void WhoAmI(int xid, ushort count)
    {
        var w = _client.Out;
        int frame = _client.BeginReply(xid);
        w.JuteInt(count);
        var reader = Identities.Read(Encoded);
        for (int i = 0; i < count && reader.Next(); i++)
        {
            w.JuteBuffer(reader.Scheme);
            int colon = reader.Scheme.SequenceEqual("digest"u8) ? reader.Id.IndexOf((byte)':') : -1;
            w.JuteBuffer(colon < 0 ? reader.Id : reader.Id[..colon]);
        }
        _client.EndReply(frame);
    }

    private void WriteSaslReply(int xid, int error, byte[]? token)
    {
        var w = _client.Out;
        int frame = w.BeginFrame();
        w.ReplyHeader(xid, 0, error);
        if (token is null)
            w.JuteInt(-1);
        else
            w.JuteBuffer(token);
        w.EndFrame(frame);
        _client.Metrics.CountFrame();
    }

    private void RefuseLogin(string reason, string detail)
    {
        _audit?.RefuseLogin(User, reason + detail);
        _client.Reject(reason, detail);
    }

    private void Set(byte[] identities)
    {
        _client.Frontend.Tree.Meter.Spend(identities.Length);
        (Encoded, _loaded) = (identities, -1);
        Count = Identities.CountOf(identities);
        IsAdmitted = Rules.Admits(identities, _client.IsSecure);
    }
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Quorate.Primitives.Tree;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Tracks the client's identities: its address, and the digests that it presents (zookeeper.md §2.5). An auth request bypasses the queue
/// and applies only to requests that are read after it.
/// </summary>
internal sealed partial class ZooKeeperConnection
{
    private byte[] _identities;
    private ushort _identityCount = 1;

    /// <summary>
    /// Checks access with the identities that the connection had when a request was read. Pairs are in arrival order, so an earlier set is
    /// the same blob with a smaller count.
    /// </summary>
    private bool Allowed(int access, int perms, ushort identities)
    {
        if (identities == _identityCount) return _frontend.Tree.Allows(access, perms, _identities);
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
        bool known = scheme.SequenceEqual("ip"u8);
        if (scheme.SequenceEqual("digest"u8))
        {
            known = true;
            AddDigestIdentity(Encoding.UTF8.GetString(proof));
        }
        string named = known ? "" : ": there is no scheme " + Encoding.UTF8.GetString(scheme[..Math.Min(scheme.Length, 32)]);
        Out.HeaderFrame(xid, 0, known ? ErrorCode.Ok : ErrorCode.AuthFailed);
        _sent++;
        if (!known) Refuse(2, ClosingReasons.AuthFailed, named);
    }

    /// <summary>
    /// Answers a SASL token with null and continues, like ZooKeeper without a login module (zookeeper.md, row 119). A null token closes the
    /// connection.
    /// </summary>
    private void Sasl(int xid, ref JuteReader r)
    {
        r.Buffer(out bool isNull);
        if (isNull || r.Failed)
        {
            Refuse(2, ClosingReasons.Undecodable);
            return;
        }
        var w = Out;
        int frame = w.BeginFrame();
        w.ReplyHeader(xid, 0, ErrorCode.Ok);
        w.JuteNull();
        w.EndFrame(frame);
        _sent++;
    }

    private void AddDigestIdentity(string userAndPassword)
    {
        string digest = _frontend.Options.Digest(userAndPassword);
        if (_frontend.Options.SuperDigest.Length > 0 && digest == _frontend.Options.SuperDigest) AddIdentity("super", "");
        AddIdentity("digest", digest);
    }

    /// <summary>user:BASE64(SHA1(user:password)), the form that access lists hold.</summary>
    public static string DigestOf(string userAndPassword)
    {
        int colon = userAndPassword.IndexOf(':', StringComparison.Ordinal);
        string user = colon < 0 ? userAndPassword : userAndPassword[..colon];
#pragma warning disable CA5350 // the algorithm is ZooKeeper's: every digest in an access list is one of these
        return user + ":" + Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(userAndPassword)));
#pragma warning restore CA5350
    }

    private void AddIdentity(string scheme, string id)
    {
        var pairs = new List<(string Scheme, string Id)>();
        var reader = Identities.Read(_identities);
        while (reader.Next()) pairs.Add((Encoding.UTF8.GetString(reader.Scheme), Encoding.UTF8.GetString(reader.Id)));
        if (pairs.Contains((scheme, id)) || pairs.Count >= Identities.MaxPairs) return;
        pairs.Add((scheme, id));
        _identities = Identities.Encode(pairs);
        _identityCount = (ushort)pairs.Count;
    }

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

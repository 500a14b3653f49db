using System.Buffers.Binary;
using Quorate.Protocols.Quorums;
using Quorate.Runtime.Frontends;
using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Moves sessions between members of a Byzantine group, where no member may take over a session alone (pbft.md §17 H4). The member that
/// receives the password claims the session and sends every other member its key (<see cref="SessionKeys"/>). The session moves when
/// enough members have vouched to include an honest one. Reconnecting to the same member needs no vouching.
/// </summary>
internal sealed class SessionVouching(SessionContext context, SessionClients clients, SessionProposals proposals)
{
    /// <summary>How long a received key waits for its claim to be applied.</summary>
    private const long KeyTimeoutMicros = 1_000_000;

    private readonly SessionTable _table = context.Table;
    private readonly List<SessionConnection> _claiming = []; // local handshakes that wait for others to vouch
    private readonly SortedDictionary<long, ReceivedKey> _keys = []; // by session

    private readonly record struct ReceivedKey(Attachment For, long ReceivedAt, long ProposedAt);

    public void ApplyClaim(long session, in Attachment claimant, int timeout, SessionConnection? connection)
    {
        _table.Claims.Add(session, claimant, timeout);
        if (connection is null)
            return;
        _claiming.Add(connection);
        SendKeys(connection, session);
    }

    private void SendKeys(SessionConnection connection, long session)
    {
        connection.Claims = session;
        if (_table.Find(session) is { } claimed)
            claimed.TouchedAt = context.ExpiryMicros;
        foreach (var m in context.Configuration.Members)
        {
            if (m.Id == context.Self || context.Mesh.Begin(m.Id, FrameKind.Session) is not { } w)
                continue;
            w.Byte((byte)SessionFrame.Key);
            w.Int64(session);
            w.UInt64(context.Origin.Run);
            w.Int64(connection.Number);
            BinaryPrimitives.WriteUInt128LittleEndian(w.Take(16), SessionKeys.KeyOf(connection.Secret, m.Id.Value));
            context.Mesh.End(m.Id);
        }
    }

    /// <summary>Resends the keys of unanswered handshakes with each pulse, because a lost key cannot be detected.</summary>
    public void ResendKeys()
    {
        if (_claiming.Count == 0)
            return;
        _claiming.RemoveAll(static c => c.IsGone || !c.Handshaking);
        foreach (var c in _claiming.ToArray())
        {
            // A key counts as a keep-alive, so resending keys for a superseded claim would keep the session alive forever.
            if (_table.Claims.On(c.Claims)?.For == context.AttachmentOf(c))
                SendKeys(c, c.Claims);
            else
                clients.Disconnect(c, "the session was claimed by another connection");
        }
    }

    public void OnKey(in Sender from, ref ByteReader r)
    {
        long session = r.Int64();
        var attached = new Attachment(from.Id.Value, r.UInt64(), r.Int64());
        var key = r.Bytes(16);
        if (r.Failed || !context.Configuration.Names(from.Id, from.Directory) || _table.Find(session) is not { } known)
            return;
        if (known.IsRevoked || !SessionKeys.Fits(known, context.Self.Value, BinaryPrimitives.ReadUInt128LittleEndian(key)))
            return;
        known.TouchedAt = context.ExpiryMicros;
        if (_keys.TryGetValue(session, out var k) && k.For == attached)
            _keys[session] = k with { ReceivedAt = context.NowMicros };
        else
            _keys[session] = new ReceivedKey(attached, context.NowMicros, long.MinValue / 2);
    }

    public void ProposeVouches(ref long budget)
    {
        if (_keys.Count == 0)
            return;
        foreach (var (session, key) in _keys.ToArray())
        {
            if (!proposals.Fits(budget))
                return;
            var claim = _table.Claims.On(session);
            if (context.NowMicros - key.ReceivedAt > KeyTimeoutMicros || claim?.VouchedBy.Contains(context.Self.Value) == true)
                _keys.Remove(session);
            else if (claim?.For == key.For && context.NowMicros - key.ProposedAt > OrderedSessions.ProposeAgainMicros)
            {
                _keys[session] = key with { ProposedAt = context.NowMicros };
                var run = new StreamPosition(context.Origin.Directory, key.For.Run, 0);
                var vouch = new Command
                {
                    Kind = CommandKind.Vouch,
                    Session = session,
                    Connection = key.For.Connection,
                    Position = run,
                };
                budget -= proposals.ProposeOrdered(vouch, [key.For.Member]);
            }
        }
    }

    /// <summary>Counts a vouch. Returns the claim if enough members have now vouched for it; otherwise null.</summary>
    public SessionClaim? ApplyVouch(in Command command)
    {
        _table.Stamp(command.Stamp);
        if (command.Body.Length != 1 || _table.Find(command.Session) is null)
            return null;
        var claim = _table.Claims.On(command.Session);
        if (claim?.For != new Attachment(command.Body[0], command.Position.Run, command.Connection))
            return null;
        if (!context.Configuration.IsVoter(new ReplicaId(command.Member), command.Position.Directory))
            return null;
        int vouched = _table.Claims.Vouch(command.Session, command.Member);
        Mutants.Swap(Mutant.PbftVouchedByItself, ref vouched, int.MaxValue);
        return vouched < QuorumSystem.Witnesses(context.Configuration) ? null : claim;
    }

    /// <summary>Returns the local connection that made the claim, or null if it has closed or belongs to another member.</summary>
    public SessionConnection? ConnectionOf(SessionClaim claim) => _claiming.Find(c => context.AttachmentOf(c) == claim.For && !c.IsGone);
}

using System.Buffers.Binary;
using System.Security.Cryptography;
using Quorate.Protocols.Quorums;
using Quorate.Runtime.Frontends;
using Quorate.Transport;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Where a member may lie nobody takes a session over by himself (pbft.md §17 H4). The password never enters the log: a session is opened with a lock for each member j, H(H(password, j)). The member that a client comes to with its password sends
/// each other one its key, H(password, j), and the session moves when so many vouch that one of them does not lie. To the member that has it already it comes back on that one's word.
/// </summary>
internal sealed partial class SessionHost
{
    private readonly List<SessionConnection> _claiming = [];           // handshakes here that others must vouch for
    private readonly SortedDictionary<long, Vouching> _vouching = [];  // sessions whose key for this member came

    private readonly record struct Vouching(Attachment For, long CameAt, long ProposedAt);

    /// <summary>So long a key waits here for the claim that it belongs to.</summary>
    private const long KeyWaitsMicros = 1_000_000;

    private bool LocksSessions => QuorumSystem.Witnesses(Configuration) > 1;

    private static UInt128 Hash(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    private static UInt128 KeyOf(UInt128 password, byte member)
    {
        Span<byte> bytes = stackalloc byte[17];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, password);
        bytes[16] = member;
        return Hash(bytes);
    }

    private static UInt128 LockOf(UInt128 key)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, key);
        return Hash(bytes);
    }

    /// <summary>Whether this member's key opens the session's lock for it.</summary>
    internal static bool Fits(Session session, byte member, UInt128 key)
    {
        foreach (var l in session.Locks)
            if (l.Member == member) return l.Lock == LockOf(key);
        return false;
    }

    /// <summary>An open's body in the place of the password: the locks.</summary>
    private byte[] LocksFor(UInt128 password)
    {
        var w = new ByteWriter(17 * Configuration.Members.Length);
        foreach (var m in Configuration.Members)
        {
            w.Byte(m.Id.Value);
            BinaryPrimitives.WriteUInt128LittleEndian(w.Take(16), LockOf(KeyOf(password, m.Id.Value)));
        }
        return w.Written.ToArray();
    }

    private static SessionLock[] ReadLocks(ref ByteReader r)
    {
        var locks = new SessionLock[r.Remaining / 17];
        for (int i = 0; i < locks.Length; i++) locks[i] = new SessionLock(r.Byte(), BinaryPrimitives.ReadUInt128LittleEndian(r.Bytes(16)));
        return locks;
    }

    // ---- The member that the client came to

    private void ApplyClaim(in Command command, Session session, int timeout, SessionConnection? connection)
    {
        Table.Claim(session.Id, new Attachment(command.Member, command.Position.Run, command.Connection), timeout);
        if (connection is null) return;
        _claiming.Add(connection);
        SendKeys(connection, session.Id);
    }

    private void SendKeys(SessionConnection connection, long session)
    {
        connection.Claims = session;
        if (Table.Find(session) is { } claimed) claimed.TouchedAt = JudgeMicros;
        foreach (var m in Configuration.Members)
        {
            if (m.Id == Self || _mesh.Begin(m.Id, FrameKind.Session) is not { } w) continue;
            w.Byte((byte)SessionFrame.Key);
            w.Int64(session);
            w.UInt64(_origin.Run);
            w.Int64(connection.Number);
            BinaryPrimitives.WriteUInt128LittleEndian(w.Take(16), KeyOf(connection.Secret, m.Id.Value));
            _mesh.End(m.Id);
        }
    }

    /// <summary>With each pulse, until it is answered: a key that was lost makes no noise.</summary>
    private void SendKeysAgain()
    {
        _claiming.RemoveAll(static c => c.IsGone || !c.Handshaking);
        foreach (var c in _claiming.ToArray())
        {
            // Each key says that the client is there. A claim that a later one replaced would say so for ever, when its client is long gone.
            if (Table.ClaimOn(c.Claims)?.For == new Attachment(Self.Value, _origin.Run, c.Number)) SendKeys(c, c.Claims);
            else HangUp(c, "the session was claimed by another connection");
        }
    }

    // ---- The others

    private void OnKey(in Sender from, ref ByteReader r)
    {
        long session = r.Int64();
        var attached = new Attachment(from.Id.Value, r.UInt64(), r.Int64());
        var bytes = r.Bytes(16);
        if (r.Failed || !Configuration.Names(from.Id, from.Directory) || Table.Find(session) is not { } known || !Fits(known, Self.Value, BinaryPrimitives.ReadUInt128LittleEndian(bytes))) return;
        known.TouchedAt = JudgeMicros; // its client is there
        if (_vouching.TryGetValue(session, out var v) && v.For == attached) _vouching[session] = v with { CameAt = Now.Micros };
        else _vouching[session] = new Vouching(attached, Now.Micros, long.MinValue / 2);
    }

    private void ProposeVouches(ref long budget)
    {
        if (_vouching.Count == 0) return;
        foreach (var (session, v) in _vouching.ToArray())
        {
            if (budget < _options.MaxEntryBytes) return;
            var claim = Table.ClaimOn(session);
            if (Now.Micros - v.CameAt > KeyWaitsMicros || claim?.By.Contains(Self.Value) == true) _vouching.Remove(session);
            else if (claim?.For == v.For && Now.Micros - v.ProposedAt > ProposeAgainMicros)
            {
                _vouching[session] = v with { ProposedAt = Now.Micros };
                budget -= ProposeOrdered(new Command { Kind = CommandKind.Vouch, Session = session, Connection = v.For.Connection, Position = new StreamPosition(_origin.Directory, v.For.Run, 0) }, [v.For.Member]);
            }
        }
    }

    private void ApplyVouch(in Command command)
    {
        Table.Stamp(command.Stamp);
        if (command.Body.Length != 1 || Table.ClaimOn(command.Session) is not { } claim || Table.Find(command.Session) is not { } session) return;
        if (claim.For != new Attachment(command.Body[0], command.Position.Run, command.Connection) || !Configuration.IsVoter(new ReplicaId(command.Member), command.Position.Directory)) return;
        int vouched = Table.Vouch(command.Session, command.Member);
#if MUTANTS
        if (!Mutants.On(Mutant.PbftVouchedByItself))
#endif
        if (vouched < QuorumSystem.Witnesses(Configuration)) return;
        long number = claim.For.Connection;
        bool mine = claim.For.Member == Self.Value && claim.For.Run == _origin.Run;
        MoveTo(session, claim.For, claim.TimeoutMillis, mine ? _claiming.Find(c => c.Number == number && !c.IsGone) : null);
    }
}

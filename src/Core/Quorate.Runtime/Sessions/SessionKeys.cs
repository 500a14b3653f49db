using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Derives what replaces a session's password in a Byzantine group, where the password never enters the log (pbft.md §17 H4). The key of
/// member j is H(password, j), and the log holds a lock H(key) for each member.
/// </summary>
internal static class SessionKeys
{
    public static UInt128 KeyOf(UInt128 password, byte member)
    {
        Span<byte> bytes = stackalloc byte[17];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, password);
        bytes[16] = member;
        return Hash(bytes);
    }

    /// <summary>Returns whether the key matches the session's lock for that member.</summary>
    public static bool Fits(Session session, byte member, UInt128 key)
    {
        foreach (var l in session.Locks)
            if (l.Member == member)
                return l.Lock == LockOf(key);
        return false;
    }

    /// <summary>Encodes the locks of all members, for the request that opens a session.</summary>
    public static byte[] LocksFor(UInt128 password, ClusterConfiguration configuration)
    {
        var w = new ByteWriter(17 * configuration.Members.Length);
        foreach (var m in configuration.Members)
        {
            w.Byte(m.Id.Value);
            BinaryPrimitives.WriteUInt128LittleEndian(w.Take(16), LockOf(KeyOf(password, m.Id.Value)));
        }
        return w.Written.ToArray();
    }

    public static SessionLock[] ReadLocks(ref ByteReader r)
    {
        var locks = new SessionLock[r.Remaining / 17];
        for (int i = 0; i < locks.Length; i++)
            locks[i] = new SessionLock(r.Byte(), BinaryPrimitives.ReadUInt128LittleEndian(r.Bytes(16)));
        return locks;
    }

    private static UInt128 LockOf(UInt128 key)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, key);
        return Hash(bytes);
    }

    private static UInt128 Hash(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}

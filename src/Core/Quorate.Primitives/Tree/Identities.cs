using System.Buffers.Binary;
using System.Text;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Encodes the identities of a connection as one blob of (scheme, id) pairs, which the frontend caches and requests carry. ("super", "")
/// passes every check, and ("ip", ADDRESS) is always present. Layout: UInt16 count, then scheme and id, each with a UInt16 length.
/// </summary>
internal static class Identities
{
    /// <summary>The maximum number of identities of one connection.</summary>
    public const int MaxPairs = 1000;

    /// <summary>The size at which a scheme or id is truncated. A longer one never matches anything.</summary>
    public const int MaxTextBytes = 60_000;

    /// <summary>Encodes the identity of a direct client: the scheme <c>key</c> and the text of its key.</summary>
    public static byte[] Of(in PublicKey key) => Encode([("key", key.ToString())]);

    /// <summary>Encodes the pairs in their order.</summary>
    public static byte[] Encode(IReadOnlyList<(string Scheme, string Id)> pairs)
    {
        var w = new ByteWriter(64);
        int count = Math.Min(pairs.Count, MaxPairs);
        w.UInt16((ushort)count);
        for (int i = 0; i < count; i++)
        {
            Text(w, pairs[i].Scheme);
            Text(w, pairs[i].Id);
        }
        return w.Written.ToArray();
    }

    /// <summary>Encodes the identities of a connection that has not authenticated.</summary>
    public static byte[] OfAddress(string address) => Encode([("ip", address)]);

    public static IdentityReader Read(ReadOnlySpan<byte> blob) => new(blob);

    public static ushort CountOf(ReadOnlySpan<byte> blob) => BinaryPrimitives.ReadUInt16LittleEndian(blob);

    /// <summary>Returns the first id of a scheme, or null if there is none.</summary>
    public static string? Find(ReadOnlySpan<byte> blob, ReadOnlySpan<byte> scheme)
    {
        for (var reader = Read(blob); reader.Next(); )
            if (reader.Scheme.SequenceEqual(scheme))
                return Encoding.UTF8.GetString(reader.Id);
        return null;
    }

    /// <summary>Returns a copy with a pair appended, or the same blob if it has the pair or is full.</summary>
    public static byte[] With(byte[] blob, string scheme, string id)
    {
        byte[] pair = Encode([(scheme, id)]);
        var added = IdentityReader.At(pair, sizeof(ushort));
        for (var reader = Read(blob); reader.Next(); )
            if (reader.Id.SequenceEqual(added.Id) && reader.Scheme.SequenceEqual(added.Scheme))
                return blob;
        if (CountOf(blob) >= MaxPairs)
            return blob;
        byte[] longer = [.. blob, .. pair.AsSpan(sizeof(ushort))];
        BinaryPrimitives.WriteUInt16LittleEndian(longer, (ushort)(CountOf(blob) + 1));
        return longer;
    }

    public static ulong HashOf(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) => Hash64.Of(id, Hash64.Of(scheme, 0));

    private static void Text(ByteWriter w, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text).AsSpan();
        if (bytes.Length > MaxTextBytes)
            bytes = bytes[..MaxTextBytes];
        w.UInt16((ushort)bytes.Length);
        w.Bytes(bytes);
    }
}

/// <summary>Enumerates the pairs of an identity blob, and stops at malformed bytes.</summary>
internal ref struct IdentityReader
{
    private ReadOnlySpan<byte> _rest;
    private int _left;

    internal IdentityReader(ReadOnlySpan<byte> blob)
    {
        if (blob.Length < 2)
            return;
        _left = BinaryPrimitives.ReadUInt16LittleEndian(blob);
        _rest = blob[2..];
        Position = 2;
    }

    public ReadOnlySpan<byte> Scheme { get; private set; }

    public ReadOnlySpan<byte> Id { get; private set; }

    /// <summary>Gets the offset of the next pair.</summary>
    public int Position { get; private set; }

    /// <summary>Reads the pair at an offset.</summary>
    public static IdentityReader At(ReadOnlySpan<byte> blob, int offset)
    {
        var pair = new IdentityReader { _rest = blob[offset..], _left = 1 };
        pair.Next();
        return pair;
    }

    public bool Next()
    {
        if (_left == 0 || !Take(out var scheme) || !Take(out var id))
            return false;
        _left--;
        Scheme = scheme;
        Id = id;
        return true;
    }

    private bool Take(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (_rest.Length < 2)
            return false;
        int n = BinaryPrimitives.ReadUInt16LittleEndian(_rest);
        if (_rest.Length < 2 + n)
            return false;
        text = _rest.Slice(2, n);
        _rest = _rest[(2 + n)..];
        Position += 2 + n;
        return true;
    }
}

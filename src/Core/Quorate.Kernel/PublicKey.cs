using System.Buffers.Binary;
using System.ComponentModel;
using System.Security.Cryptography;

namespace Quorate.Kernel;

/// <summary>
/// Represents a P-256 public key that verifies the signatures of a member or a client. The default value means no key, as in groups that do
/// not sign messages. Keys are compared by value; whether the point lies on the curve is checked only when a signature is verified.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PublicKey
{
    /// <summary>The size of a key in bytes: the x coordinate followed by the y coordinate.</summary>
    public const int Bytes = 64;

    private readonly string? _text;

    private PublicKey(string text) => _text = text;

    /// <summary>Gets a value indicating whether this is the default value, which represents no key.</summary>
    public bool IsNone => _text is null;

    /// <summary>
    /// Gets a 64-bit hash of the key, which identifies a direct client in the log. If two keys have the same number, only the first is
    /// accepted.
    /// </summary>
    public ulong Number => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(ToBytes()));

    /// <summary>Creates a key from the coordinates of its point.</summary>
    /// <param name="point">Exactly <see cref="Bytes"/> bytes: x, then y.</param>
    /// <returns>The key, or the default value if all bytes are zero.</returns>
    public static PublicKey Of(ReadOnlySpan<byte> point)
    {
        Invariant.That(point.Length == Bytes, "PublicKeyLength", $"{point.Length} bytes");
        return point.IndexOfAnyExcept((byte)0) < 0 ? default : new PublicKey(Convert.ToBase64String(point));
    }

    /// <summary>Parses a key in the format that <see cref="ToString"/> returns.</summary>
    /// <param name="text">The Base64 encoding of the key.</param>
    /// <returns>The key, or <see langword="null"/> if the text is not a valid key.</returns>
    public static PublicKey? Parse(string text)
    {
        Span<byte> point = stackalloc byte[Bytes + 2];
        return
            Convert.TryFromBase64String(text, point, out int length)
            && length == Bytes
            && Of(point[..Bytes]) is { IsNone: false } key
            && key._text == text
            ? key
            : null;
    }

    /// <summary>Copies the coordinates of the key to a new array.</summary>
    /// <returns>An array of <see cref="Bytes"/> bytes, which are all zero for the default value.</returns>
    public byte[] ToBytes() => _text is null ? new byte[Bytes] : Convert.FromBase64String(_text);

    /// <summary>Returns the Base64 encoding of the key, or "none" for the default value.</summary>
    public override string ToString() => _text ?? "none";
}

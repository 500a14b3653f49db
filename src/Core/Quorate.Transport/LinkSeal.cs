using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Quorate.Transport;

/// <summary>
/// Encrypts or decrypts the frames of one link with AES-GCM. The key is unique to the connection, so the frame's sequence number serves as
/// the nonce. The kind is authenticated but not encrypted. A modified, dropped, duplicated or reordered frame fails authentication.
/// </summary>
internal sealed class LinkSeal : IDisposable
{
    public const int TagBytes = 16;
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;

    private readonly AesGcm _cipher;
    private readonly byte[] _proofKey;
    private readonly byte[] _transcript;
    private readonly byte[] _nonce = new byte[NonceBytes];
    private ulong _number;

    /// <summary>
    /// Derives the keys of a link from the shared secret, the dialer's handshake and the response without its proof. Both handshakes
    /// contain numbers that are unique within a run, which prevents key reuse and replay.
    /// </summary>
    public LinkSeal(byte[] secret, ReadOnlySpan<byte> hello, ReadOnlySpan<byte> welcome)
    {
        _transcript = [.. SHA256.HashData(hello), .. SHA256.HashData(welcome)];
        byte[] keys = HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, 2 * KeyBytes, _transcript, "quorate-link-v1"u8.ToArray());
        _cipher = new AesGcm(keys.AsSpan(0, KeyBytes), TagBytes);
        _proofKey = keys[KeyBytes..];
    }

    /// <summary>Gets a MAC of both handshakes that only the two ends can compute.</summary>
    public byte[] Proof => HMACSHA256.HashData(_proofKey, _transcript);

    public bool IsProof(ReadOnlySpan<byte> said) => CryptographicOperations.FixedTimeEquals(Proof, said);

    /// <summary>Encrypts the frame from <paramref name="start"/> to the end of the output, and appends <see cref="TagBytes"/>.</summary>
    public void Seal(ByteWriter output, int start)
    {
        var tag = output.Take(TagBytes);
        var content = output.WrittenMutable[(start + Frame.HeaderBytes)..^TagBytes];
        _cipher.Encrypt(NextNonce(), content[1..], content[1..], tag, content[..1]);
    }

    /// <summary>Appends the decrypted body to <paramref name="into"/>, or returns false if authentication fails.</summary>
    public bool TryOpen(FrameKind kind, ReadOnlySpan<byte> body, ByteWriter into)
    {
        if (body.Length < TagBytes)
            return false;
        try
        {
            _cipher.Decrypt(NextNonce(), body[..^TagBytes], body[^TagBytes..], into.Take(body.Length - TagBytes), [(byte)kind]);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => _cipher.Dispose();

    private byte[] NextNonce()
    {
        BinaryPrimitives.WriteUInt64LittleEndian(_nonce, _number++);
        return _nonce;
    }
}

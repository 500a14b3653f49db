using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Quorate.Wire.Tls;

/// <summary>
/// Reads a Java key store (JKS). BouncyCastle can do that too, but this assembly is part of the client package, and the library would add
/// several megabytes to every application for a small format that no longer changes.
/// </summary>
[SuppressMessage("Security", "CA5350", Justification = "The file format prescribes SHA-1.")]
internal sealed class JavaKeyStore
{
    private const int KeyEntry = 1;
    private const int TrustedEntry = 2;
    private const int HashBytes = 20;
    private const int DateBytes = 8;
    private const string KeyProtection = "1.3.6.1.4.1.42.2.17.1.1";
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";

    private readonly string _path;
    private readonly byte[] _bytes;
    private readonly byte[] _password;
    private readonly List<(byte[] Key, X509Certificate2[] Chain)> _keys = [];
    private int _offset = 4;

    /// <summary>Parses a store, or throws <see cref="TlsException"/>. Without a password, its checksum cannot be verified.</summary>
    public JavaKeyStore(string path, byte[] bytes, string password)
    {
        _path = path;
        _bytes = bytes;
        _password = Encoding.BigEndianUnicode.GetBytes(password);
        int version = ReadCount();
        if (version is not (1 or 2))
            throw Damaged();
        for (int left = ReadCount(); left > 0; left--)
            ReadEntry(version);
        byte[] checksum = SHA1.HashData([.. _password, .. "Mighty Aphrodite"u8, .. bytes.AsSpan(0, _offset)]);
        if (!Take(HashBytes).SequenceEqual(checksum) && password.Length > 0)
            throw new TlsException($"{path}: the password of this Java key store is wrong, or the file was altered");
    }

    /// <summary>Gets what Java trusts: the trusted-certificate entries, and the first certificate of each key entry.</summary>
    public X509Certificate2Collection Trusted { get; } = [];

    public static bool Matches(ReadOnlySpan<byte> bytes) => bytes is [0xfe, 0xed, 0xfe, 0xed, ..];

    /// <summary>Returns the certificates of all usable keys, with those keys, and the rest of their chains.</summary>
    public X509Certificate2Collection ReadKeys()
    {
        var all = new X509Certificate2Collection();
        string reason = "it has no private key";
        foreach (var (encrypted, chain) in _keys)
        {
            if (Decrypt(encrypted) is not { } key)
            {
                reason =
                    _password.Length == 0
                        ? "specify its password"
                        : "the key's password differs from the store's; change it with keytool -keypasswd";
                continue;
            }
            if (WithKey(chain[0], key) is { } own)
                all.AddRange(chain.Skip(1).Prepend(KeyStores.WithStoredKey(own)).ToArray());
            else
                reason = "only RSA and EC keys are supported";
            CryptographicOperations.ZeroMemory(key);
        }
        return all.Count > 0 ? all : throw new TlsException($"{_path}: cannot read a key from this Java key store: {reason}");
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, byte[] key)
    {
        if (certificate.GetKeyAlgorithm() == Rsa)
        {
            using var rsa = RSA.Create();
            rsa.ImportPkcs8PrivateKey(key, out _);
            return certificate.CopyWithPrivateKey(rsa);
        }
        if (certificate.GetKeyAlgorithm() != EllipticCurve)
            return null;
        using var curve = ECDsa.Create();
        curve.ImportPkcs8PrivateKey(key, out _);
        return certificate.CopyWithPrivateKey(curve);
    }

    /// <summary>Returns a PKCS#8 key, or null for a wrong password. The data is a salt, the masked key, and a hash of the key.</summary>
    private byte[]? Decrypt(byte[] encrypted)
    {
        byte[] data;
        try
        {
            var info = new AsnReader(encrypted, AsnEncodingRules.BER).ReadSequence();
            data = info.ReadSequence().ReadObjectIdentifier() == KeyProtection ? info.ReadOctetString() : [];
        }
        catch (AsnContentException error)
        {
            throw Damaged(error);
        }
        if (data.Length <= 2 * HashBytes)
            throw Damaged();
        byte[] mask = data[..HashBytes];
        byte[] key = data[HashBytes..^HashBytes];
        for (int i = 0; i < key.Length; i++)
        {
            if (i % HashBytes == 0)
                mask = SHA1.HashData([.. _password, .. mask]);
            key[i] ^= mask[i % HashBytes];
        }
        return data.AsSpan(^HashBytes).SequenceEqual(SHA1.HashData([.. _password, .. key])) ? key : null;
    }

    private void ReadEntry(int version)
    {
        int kind = ReadCount();
        if (kind is not (KeyEntry or TrustedEntry))
            throw Damaged();
        SkipText(); // the alias
        Take(DateBytes);
        if (kind == TrustedEntry)
        {
            Trusted.Add(ReadCertificate(version));
            return;
        }
        byte[] key = Take(ReadCount()).ToArray();
        var chain = new List<X509Certificate2>();
        for (int left = ReadCount(); left > 0; left--)
            chain.Add(ReadCertificate(version));
        if (chain.Count == 0)
            return;
        _keys.Add((key, [.. chain]));
        Trusted.Add(chain[0]);
    }

    private X509Certificate2 ReadCertificate(int version)
    {
        if (version == 2)
            SkipText(); // the type, which is always X.509
        try
        {
            return Take(ReadCount()) is { IsEmpty: false } data ? X509CertificateLoader.LoadCertificate(data) : throw Damaged();
        }
        catch (CryptographicException error)
        {
            throw Damaged(error);
        }
    }

    private void SkipText() => Take(BinaryPrimitives.ReadUInt16BigEndian(Take(2)));

    private int ReadCount() => BinaryPrimitives.ReadInt32BigEndian(Take(4)) is >= 0 and var count ? count : throw Damaged();

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _bytes.Length - _offset)
            throw Damaged();
        _offset += count;
        return _bytes.AsSpan(_offset - count, count);
    }

    private TlsException Damaged(Exception? cause = null) =>
        new($"{_path}: this Java key store is damaged or incomplete near offset {_offset}; restore it from a copy", cause);
}

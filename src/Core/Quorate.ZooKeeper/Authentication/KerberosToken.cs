using System.Formats.Asn1;

namespace Quorate.ZooKeeper;

/// <summary>Recognizes the first token of a Kerberos login (RFC 4121, section 4.1).</summary>
internal static class KerberosToken
{
    /// <summary>Twice the largest ticket of Active Directory.</summary>
    public const int MaxBytes = 128 * 1024;

    /// <summary>Gets the object identifier of Kerberos 5, followed by the type of an AP-REQ message.</summary>
    private static ReadOnlySpan<byte> Header => [0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02, 0x01, 0x00];

    /// <summary>Returns the AP-REQ message in a token. It is empty for every other mechanism, including SPNEGO and NTLM.</summary>
    public static ReadOnlySpan<byte> RequestOf(ReadOnlySpan<byte> token) =>
        token is [0x60, ..]
        && AsnDecoder.TryReadEncodedValue(token, AsnEncodingRules.DER, out _, out int start, out _, out _)
        && token[start..].StartsWith(Header)
            ? token[(start + Header.Length)..]
            : [];

    /// <summary>Returns the ciphertext of an AP-REQ's authenticator. The bytes around it can change without making it invalid.</summary>
    /// <exception cref="AsnContentException">The message is malformed.</exception>
    public static byte[] AuthenticatorOf(ReadOnlySpan<byte> request)
    {
        var message = new AsnReader(request.ToArray(), AsnEncodingRules.BER).ReadSequence(new Asn1Tag(TagClass.Application, 14));
        return Field(Field(message, 4), 2).ReadOctetString();
    }

    private static AsnReader Field(AsnReader sequence, int number)
    {
        var tag = new Asn1Tag(TagClass.ContextSpecific, number);
        var fields = sequence.ReadSequence();
        while (!fields.PeekTag().HasSameClassAndValue(tag))
            fields.ReadEncodedValue();
        return fields.ReadSequence(tag);
    }
}

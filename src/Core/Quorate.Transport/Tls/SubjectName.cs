using System.Formats.Asn1;
using System.Text;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Formats a certificate's subject as Java's <c>X500Principal.getName()</c> does, because <c>x509</c> access lists compare that string
/// (zookeeper.md §2.5).
/// </summary>
internal static class SubjectName
{
    /// <summary>Formats an encoded name. Returns an empty string, which is no identity, if the name is malformed.</summary>
    public static string Format(ReadOnlyMemory<byte> encoded)
    {
        try
        {
            var parts = new Stack<string>();
            for (var name = new AsnReader(encoded, AsnEncodingRules.DER).ReadSequence(); name.HasData; )
            {
                var attributes = new List<string>();
                for (var set = name.ReadSetOf(skipSortOrderValidation: true); set.HasData; )
                    attributes.Add(FormatAttribute(set.ReadSequence()));
                parts.Push(string.Join('+', attributes));
            }
            return string.Join(',', parts);
        }
        catch (AsnContentException)
        {
            return "";
        }
    }

    private static string FormatAttribute(AsnReader attribute)
    {
        string oid = attribute.ReadObjectIdentifier();
        string? keyword = KeywordOf(oid);
        var value = attribute.PeekEncodedValue().Span;
        return keyword is not null && Decode((UniversalTagNumber)value[0], attribute.PeekContentBytes().Span) is { } text
            ? $"{keyword}={Escape(text)}"
            : $"{keyword ?? oid}=#{Convert.ToHexStringLower(value)}";
    }

    private static string? KeywordOf(string oid) =>
        oid switch
        {
            "2.5.4.3" => "CN",
            "2.5.4.6" => "C",
            "2.5.4.7" => "L",
            "2.5.4.8" => "ST",
            "2.5.4.9" => "STREET",
            "2.5.4.10" => "O",
            "2.5.4.11" => "OU",
            "0.9.2342.19200300.100.1.1" => "UID",
            "0.9.2342.19200300.100.1.25" => "DC",
            _ => null,
        };

    /// <summary>Returns null unless the value is valid text. Replacement characters would give different subjects one identity.</summary>
    private static string? Decode(UniversalTagNumber tag, ReadOnlySpan<byte> content)
    {
        var encoding = tag switch
        {
            UniversalTagNumber.UTF8String => Encoding.UTF8,
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
            UniversalTagNumber.PrintableString
            or UniversalTagNumber.IA5String
            or UniversalTagNumber.T61String
            or UniversalTagNumber.GeneralString => Encoding.Latin1,
            _ => null,
        };
        return encoding?.GetString(content) is { } text && content.SequenceEqual(encoding.GetBytes(text)) ? text : null;
    }

    private static string Escape(string text)
    {
        int first = text.AsSpan().IndexOfAnyExcept(' ', '\r');
        int last = text.AsSpan().LastIndexOfAnyExcept(' ', '\r');
        var escaped = new StringBuilder();
        for (int i = 0; i < text.Length; i++)
        {
            if (i < first || i > last || text[i] is ',' or '=' or '+' or '<' or '>' or '#' or ';' or '"' or '\\')
                escaped.Append('\\');
            if (text[i] == '\0')
                escaped.Append("\\00");
            else
                escaped.Append(text[i]);
        }
        return escaped.ToString();
    }
}

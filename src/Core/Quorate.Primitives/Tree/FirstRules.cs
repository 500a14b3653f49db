namespace Quorate.Primitives.Tree;

/// <summary>
/// Recognizes well-formed <c>sasl</c> and <c>x509</c> entries. The first release accepted them without the scheme being enabled. A group
/// that still follows those rules must accept them too, or its replicas would diverge.
/// </summary>
internal static class FirstRules
{
    public static bool Accepts(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id) =>
        scheme.SequenceEqual("sasl"u8) ? IsPrincipal(id) : scheme.SequenceEqual("x509"u8) && IsSubject(id);

    /// <summary>Checks the form that KerberosName accepts: a service name, or service[/host]@realm.</summary>
    private static bool IsPrincipal(ReadOnlySpan<byte> id)
    {
        int at = id.IndexOf((byte)'@');
        if (at < 0)
            return true;
        var realm = id[(at + 1)..];
        var name = id[..at];
        int slash = name.IndexOf((byte)'/');
        return realm.IndexOfAny((byte)'@', (byte)'/') < 0 && (slash < 0 || name[(slash + 1)..].IndexOf((byte)'/') < 0);
    }

    /// <summary>Checks the form of RFC 2253: attribute=value, joined by commas or plus signs. Any attribute name is accepted.</summary>
    private static bool IsSubject(ReadOnlySpan<byte> id)
    {
        bool quoted = false;
        bool hasEquals = false;
        int attribute = 0;
        for (int i = 0; i < id.Length; i++)
        {
            byte b = id[i];
            if (b == '\\')
                i++;
            else if (b == '"')
                quoted = !quoted;
            else if (quoted)
                continue;
            else if (b == '=' && !hasEquals)
            {
                if (attribute == 0)
                    return false;
                hasEquals = true;
            }
            else if (b is (byte)',' or (byte)'+' or (byte)';')
            {
                if (!hasEquals)
                    return false;
                hasEquals = false;
                attribute = 0;
            }
            else if (!hasEquals && b != ' ')
            {
                if (!char.IsAsciiLetterOrDigit((char)b) && b != '.')
                    return false;
                attribute++;
            }
        }
        return !quoted && (hasEquals || id.IsEmpty);
    }
}

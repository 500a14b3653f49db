using System.Globalization;

namespace Quorate.Cli.ZooCfg;

/// <summary>Parses integers as Java does. Each method returns null for invalid text.</summary>
internal static class JavaNumbers
{
    public static long? Parse(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    public static long? ParseHex(string text) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long number) && number >= 0 ? number : null;

    /// <summary>Parses a system property, in which 0x or # begins a hexadecimal number, and 0 an octal one.</summary>
    public static long? Decode(string text) =>
        text switch
        {
            ['0', 'x' or 'X', .. var digits] => ParseHex(digits),
            ['#', .. var digits] => ParseHex(digits),
            ['0', ..] => text.Length <= 22 && text.All(static c => c is >= '0' and <= '7') ? Convert.ToInt64(text, 8) : null,
            _ => Parse(text),
        };
}

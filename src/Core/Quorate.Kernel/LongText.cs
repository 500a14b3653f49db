using System.Globalization;

namespace Quorate.Kernel;

/// <summary>Limits the length of log lines and messages that quote a user's input.</summary>
internal static class LongText
{
    /// <summary>The number of characters that the text of a log event keeps.</summary>
    public const int MaxLogChars = 16 * 1024;

    /// <summary>Keeps at most the specified number of characters. It omits the middle, because a message ends with its advice.</summary>
    public static string Shorten(string text, int maxChars)
    {
        if (text.Length <= maxChars)
            return text;
        var head = text.AsSpan(0, maxChars / 2);
        var tail = text.AsSpan(text.Length - head.Length);
        head = char.IsHighSurrogate(head[^1]) ? head[..^1] : head;
        tail = char.IsLowSurrogate(tail[0]) ? tail[1..] : tail;
        return string.Create(CultureInfo.InvariantCulture, $"{head}[{text.Length - head.Length - tail.Length} characters omitted]{tail}");
    }
}

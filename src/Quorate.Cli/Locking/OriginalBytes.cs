using System.Text;

namespace Quorate.Cli.Locking;

/// <summary>
/// Recovers arguments and environment variables that are not valid UTF-8, such as a file name in Latin-1. The runtime has replaced their
/// invalid bytes, but Linux still has the originals of the holder, which is the guard's parent.
/// </summary>
internal static class OriginalBytes
{
    private const string Replacement = "\uFFFD";

    /// <summary>Encodes the strings, each with a final zero.</summary>
    /// <param name="parent">The process from whose strings these were decoded.</param>
    /// <param name="file">The file in /proc with the originals: <c>cmdline</c> or <c>environ</c>.</param>
    public static byte[][] Encode(string[] decoded, int parent, string file)
    {
        var originals = Array.Exists(decoded, IsDamaged) ? Read(FormattableString.Invariant($"/proc/{parent}/{file}")) : [];
        byte[][] encoded = new byte[decoded.Length][];
        // Several originals can be decoded alike. The command's words are the last ones, so they are matched from the end.
        for (int i = decoded.Length - 1; i >= 0; i--)
        {
            string text = decoded[i];
            int match = IsDamaged(text) ? originals.FindLastIndex(bytes => AreAlike(Encoding.UTF8.GetString(bytes), text)) : -1;
            encoded[i] = [.. match < 0 ? Encoding.UTF8.GetBytes(text) : originals[match], 0];
            if (match >= 0)
                originals.RemoveAt(match);
        }
        return encoded;
    }

    private static bool IsDamaged(string text) => text.Contains(Replacement, StringComparison.Ordinal);

    /// <summary>Decoders differ in how many replacement characters they produce.</summary>
    private static bool AreAlike(string original, string decoded) =>
        IsDamaged(original)
        && original.Replace(Replacement, "", StringComparison.Ordinal) == decoded.Replace(Replacement, "", StringComparison.Ordinal);

    private static List<byte[]> Read(string path)
    {
        List<byte[]> strings = [];
        byte[] all = File.Exists(path) ? File.ReadAllBytes(path) : [];
        foreach (var range in new ReadOnlySpan<byte>(all).Split((byte)0))
            strings.Add(all[range]);
        return strings;
    }
}

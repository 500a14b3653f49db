using System.Text;
using Quorate.Commands;

namespace Quorate.Cli.ZooCfg;

/// <summary>Reads the small text files that configure a ZooKeeper server.</summary>
internal static class ConfigText
{
    public const int MaxBytes = 1024 * 1024;

    /// <summary>Reads a file without its byte order mark. Throws <see cref="CommandException"/> if that fails.</summary>
    /// <param name="encoding">The encoding of a file that is not marked as UTF-16.</param>
    public static string Read(string path, Encoding encoding)
    {
        if (Directory.Exists(path))
            throw new CommandException($"cannot read {path}: it is a directory; specify a file");
        try
        {
            using var file = File.OpenRead(path);
            byte[] buffer = GC.AllocateUninitializedArray<byte>(MaxBytes + 1);
            var bytes = buffer.AsSpan(0, file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
            string text = bytes switch
            {
                [0xEF, 0xBB, 0xBF, ..] => encoding.GetString(bytes[3..]),
                [0xFF, 0xFE, ..] => Encoding.Unicode.GetString(bytes[2..]),
                [0xFE, 0xFF, ..] => Encoding.BigEndianUnicode.GetString(bytes[2..]),
                _ => encoding.GetString(bytes),
            };
            return bytes.Length > MaxBytes ? throw new CommandException($"cannot read {path}: it is larger than 1 MiB")
                : text.Contains('\0', StringComparison.Ordinal)
                    ? throw new CommandException($"cannot read {path}: it contains zero bytes; save it as plain ASCII text")
                : text;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"cannot read {path}: {error.Message}");
        }
    }

    public static string FirstLine(string path) => Read(path, Encoding.UTF8).Split('\r', '\n')[0];

    public static string[] Words(string text) => text.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
}

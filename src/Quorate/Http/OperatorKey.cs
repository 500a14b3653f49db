using System.Security.Cryptography;
using System.Text;
using Quorate.Storage.FileSystem;

namespace Quorate.Http;

/// <summary>
/// A secret in the member's data directory, readable by its user alone. Who shows it can read that directory on that machine, and so can
/// change the cluster anyway. The `quorate` command reads and shows it by itself when it runs there.
/// </summary>
internal sealed class OperatorKey(string directory)
{
    public const string Header = "Quorate-Key", FileName = "operator.key";
    private const int Letters = 64;
    private readonly Lock _lock = new();

    public string File { get; } = Path.Join(Path.GetFullPath(directory), FileName);

    /// <summary>What a file of that name holds when it is one of ours: nothing else is ever shown to a server that asks for it.</summary>
    public static bool IsKey(string text) => text.Length == Letters && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Makes the key of a started member while there is room for it: who needs it may have a full disk.</summary>
    public static void Prepare(QuorateOptions options)
    {
        if (options.HttpChanges == "anyone" || options.Storage == "memory") return;
        try
        {
            new OperatorKey(options.Data).Open();
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            // Nobody has asked for it yet; whoever does is told why there is none.
        }
    }

    /// <summary>
    /// Reads the key, or creates it. It is never cached, so deleting the file revokes a leaked key at once.
    /// Throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.
    /// </summary>
    public string Open()
    {
        lock (_lock)
        {
            if (System.IO.File.Exists(File) && System.IO.File.ReadAllText(File).Trim() is var found && IsKey(found)) return found;
            string made = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(Letters / 2)), part = File + ".part";
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(File)!);
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            System.IO.File.Delete(part);
            using (var file = new FileStream(part, options)) file.Write(Encoding.ASCII.GetBytes(made + "\n"));
            System.IO.File.Move(part, File, overwrite: true);
            return made;
        }
    }

    public bool Is(string shown) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(shown.Trim()), Encoding.UTF8.GetBytes(Open()));
}

using System.Text;

namespace Quorate.Cli.Serve;

/// <summary>
/// Appends text to a file. Before the file would exceed its limit, it replaces the file of the same name with the suffix ".1". The file is
/// open only during a write. Failures are <see cref="IOException"/>.
/// </summary>
internal sealed class RollingLog(string path, long maxBytes) : TextWriter
{
    private readonly Lock _gate = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => Write(value.ToString());

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(string? value)
    {
        byte[] bytes = Encoding.GetBytes(value ?? "");
        lock (_gate)
        {
            try
            {
                if (new FileInfo(path) is { Exists: true } file && file.Length + bytes.Length > maxBytes)
                    TryRoll();
                using var log = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, 0);
                log.Write(bytes);
            }
            catch (UnauthorizedAccessException denied)
            {
                throw new IOException(denied.Message, denied);
            }
        }
    }

    private void TryRoll()
    {
        try
        {
            File.Move(path, path + ".1", overwrite: true);
        }
        catch (Exception inUse) when (inUse is IOException or UnauthorizedAccessException)
        {
            return; // a viewer has one of the files open, so the log grows until a later write can rename it
        }
    }
}

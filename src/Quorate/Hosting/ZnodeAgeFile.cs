using Quorate.Runtime;
using Quorate.Shell;
using Quorate.Storage.FileSystem;

namespace Quorate.Hosting;

/// <summary>
/// Keeps the ages of TTL nodes across restarts (zookeeper.md §2.3). Without the file, their times to live begin again, so it need not be
/// durable. It is written off the event loop, and only while such nodes exist.
/// </summary>
internal sealed class ZnodeAgeFile(QuorateMember member)
{
    public const string Name = "znode-ages";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);
    private bool _hasFailed;

    private string? FilePath => member.Options is { Storage: not "memory" } options ? Path.Join(options.Data, options.Storage, Name) : null;

    /// <summary>Reads the file, or returns no bytes if there is none.</summary>
    public byte[] Read()
    {
        try
        {
            return File.Exists(FilePath) ? File.ReadAllBytes(FilePath) : [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Warn(failure);
            return [];
        }
    }

    /// <summary>Saves the ages periodically until the member has ended.</summary>
    public async Task RunAsync()
    {
        while (FilePath is not null)
        {
            await ((Task)member.Ended).WaitAsync(s_interval).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (member.Ended.IsCompleted)
                return;
            // An instance that joins by itself may have no member at the moment.
            await SaveAsync().ConfigureAwait(member.Options.Join.Length > 0 ? ConfigureAwaitOptions.SuppressThrowing : default);
        }
    }

    public async Task SaveAsync()
    {
        var (_, ages) = await MemberRunner.Of(member).QueryAsync<byte[]?>(Encode, s_interval, default).ConfigureAwait(false);
        if (ages is null || FilePath is not { } path)
            return;
        try
        {
            string temporary = path + AtomicFile.TemporarySuffix;
            var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = PrivateFiles.FileMode;
            using (var file = new FileStream(temporary, options))
                file.Write(ages);
            File.Move(temporary, path, overwrite: true);
            _hasFailed = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Warn(failure);
        }
    }

    private static void Encode(Member running, Action<byte[]?> answer) => answer(running.Formed ? running.Sessions.EncodeAges() : null);

    private void Warn(Exception failure)
    {
        if (!_hasFailed)
            MemberRunner.Of(member).EventLog.Log(LogEvent.Setting, 2, $"TTL nodes may expire late after a restart: {failure.Message}");
        _hasFailed = true;
    }
}

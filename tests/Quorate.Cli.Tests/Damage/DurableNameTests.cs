using System.Text.RegularExpressions;
using Quorate.Backups;
using Quorate.Cli.Tests.Restore;
using Quorate.Commands;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Http.SignIn;
using Quorate.Recovery;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Shell;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Tests.Damage;

/// <summary>
/// Traces the system calls of code that creates directories or renames files outside the simulated disk. Each new name must be synced in
/// its directory, and a new directory must be durable before a file is renamed into it (storage.md §6.1).
/// </summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed partial class DurableNameTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Nested => _directory.PathOf("a/b/c");

    public void Dispose() => _directory.Dispose();

    [NeedsFact(Needs.Strace)]
    public void A_sign_out_is_durable() => AssertDurable(() => new SignOuts(_directory.Path).Add("ann", expiry: 2, now: 1));

    [NeedsFact(Needs.Strace)]
    public void The_backup_directory_is_durable() => AssertDurable(() => new BackupFolder(Nested + "/", cluster: 1, member: 1).Prepare());

    [NeedsFact(Needs.Strace)]
    public void A_nested_data_directory_is_durable() => AssertDurable(() => NewMember.Create(1, Nested, "disk", new("127.0.0.1", 1)));

    [NeedsFact(Needs.Strace)]
    public void The_operator_key_is_durable() => AssertDurable(() => new OperatorKey(Nested).Open());

    [NeedsFact(Needs.Strace)]
    public void The_record_key_is_durable() => AssertDurable(() => RecordKeys.OpenOrCreate(Path.Join(Nested, "key")));

    [NeedsFact(Needs.Strace)]
    public void The_keys_of_a_local_cluster_are_durable() =>
        AssertDurable(() => LocalKeys.Create(Path.Join(Nested, "keys"), 1, "disk", _ => _directory.PathOf("1"), static _ => new("::1", 1)));

    [NeedsFact(Needs.Strace)]
    public void A_restore_is_moved_only_into_durable_folders()
    {
        var directory = new RecoveryDirectory(_directory.Path, new EventLogQueue());
        Restores.RestoreSample(new(new() { Data = directory.Staged, SegmentBytes = WrittenCluster.SegmentBytes }));
        using var disk = new FileDisk(static () => { });

        AssertDurable(() => directory.Commit(disk));
    }

    /// <summary>Matches a successful call, and its last path.</summary>
    [GeneratedRegex("""^(mkdir|rename|link|fsync)\w*\(.*["<](/[^">]*?)/?[">][^/]* = 0$""", RegexOptions.Multiline)]
    private static partial Regex Call();

    private void AssertDurable(Action write)
    {
        var calls = Trace(write).Where(call => call.Path.StartsWith(_directory.Path, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(calls);
        HashSet<string> unsynced = [];
        foreach (var (name, path) in calls)
        {
            if (name is "rename" or "link")
                Assert.DoesNotContain(unsynced, folder => path.StartsWith(folder + "/", StringComparison.Ordinal));
            if (name == "fsync")
                unsynced.RemoveWhere(entry => Path.GetDirectoryName(entry) == path);
            else
                unsynced.Add(path);
        }
        Assert.Empty(unsynced);
    }

    /// <summary>Lists the calls of the current thread.</summary>
    private static IEnumerable<(string Name, string Path)> Trace(Action write)
    {
        Prerequisites.Require(Needs.Strace);
        string thread = Path.GetFileName(new DirectoryInfo("/proc/thread-self").LinkTarget!);
        using var strace = ChildProcess.Start(["/usr/bin/strace", "-y", "-e", "trace=/^(mkdir|rename|link|fsync)", "-p", thread]);
        strace.WaitUntil(() => strace.Error.Contains("attached", StringComparison.Ordinal), "strace has attached");
        write();
        strace.Signal(ChildProcess.SigInt);
        strace.WaitForExitCode();
        return [.. Call().Matches(strace.Error).Select(static match => (match.Groups[1].Value, match.Groups[2].Value))];
    }
}

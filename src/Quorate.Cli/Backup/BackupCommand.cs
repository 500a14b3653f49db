using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Quorate.Cli.Data;
using Quorate.Client;
using Quorate.Commands;
using Quorate.Runtime.Memory;
using Quorate.Storage.FileSystem;

namespace Quorate.Cli.Backup;

/// <summary>Implements <c>quorate backup</c>.</summary>
internal static class BackupCommand
{
    private const string StandardOutput = "-";

    public static Command Create()
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "File to create or replace, or - for standard output",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("backup", "Back up a running cluster to one file.") { file };
        var options = new ClientCommandOptions(command);
        foreach (var option in command.Options)
            option.Recursive = false; // verify needs no cluster
        command.Add(Recover.BackupVerifyCommand.Create());
        command.SetAction(parsed =>
        {
            string path = Validate(parsed.GetValue(file), options.IsJson(parsed));
            return Interrupt.Run(cancelled => options.RunAsync(parsed, async client =>
                {
                    var clock = Stopwatch.StartNew();
                    Show(await WriteAsync(client, path, cancelled), path, clock.Elapsed, options.IsJson(parsed));
                    return 0;
                }));
        });
        return command;
    }

    private static string Validate(string? path, bool isJson) =>
        path switch
        {
            null or "" => throw new CommandException("specify the backup file, or - for standard output (see: quorate backup --help)"),
            StandardOutput when !Console.IsOutputRedirected => throw new CommandException(
                "a backup cannot be written to a terminal: specify a file, or redirect standard output"
            ),
            StandardOutput when isJson => throw new CommandException("--json: standard output already carries the backup; specify a file"),
            ['-', _, ..] => throw new CommandException($"unknown option '{path}' (see: quorate backup --help)"),
            // Renaming the finished file would replace the device.
            _ when Path.GetDirectoryName(Path.GetFullPath(path)) is "/dev" or "/dev/fd" => throw new CommandException(
                $"{path} is a device: specify -, and redirect standard output"
            ),
            _ => path,
        };

    private static async Task<QuorateBackupResult> WriteAsync(QuorateClient client, string path, CancellationToken cancelled)
    {
        using var progress = new ProgressLine();
        try
        {
            // A write to a full pipe cannot be canceled, so the command stops waiting for it instead.
            if (path == StandardOutput)
                return await client.BackupAsync(OpenStandardOutput(), progress, cancelled).WaitAsync(cancelled);
            using var file = new AtomicFile(path, writeThrough: true);
            return await ((ConnectedClient)client).CopyAsync(file.Stream, () => file.Commit(), progress, cancelled);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            string reason = failure is DirectoryNotFoundException ? "the directory does not exist" : failure.Message;
            throw new CommandException($"cannot write the backup to {NameOf(path)}: {reason}", 1);
        }
    }

    /// <summary>Opens a pipe directly, because the console's stream ignores a broken pipe and the backup would appear to succeed.</summary>
    private static Stream OpenStandardOutput()
    {
        if (OperatingSystem.IsWindows())
            return Console.OpenStandardOutput();
        var direct = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!direct.CanSeek)
            return direct;
        direct.Dispose(); // it would not advance the file offset that this process shares with its shell
        return Console.OpenStandardOutput();
    }

    private static string NameOf(string path) => path == StandardOutput ? "standard output" : path;

    private static void Show(QuorateBackupResult result, string path, TimeSpan elapsed, bool isJson)
    {
        foreach (int member in result.MissingGossipMembers)
            Console.Error.WriteLine($"warning: member {member} could not be read, so gossip writes that only it had are not in the backup");
        if (!isJson)
        {
            (path == StandardOutput ? Console.Error : Console.Out).WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"wrote {result.Bytes:N0} bytes to {NameOf(path)} in {elapsed.TotalSeconds:0.0} s "
                        + $"(partitions: {result.Partitions}, gossip groups: {result.GossipGroups})"
                )
            );
            return;
        }
        DataOutput.WriteLine(json =>
        {
            json.WriteString("file", path);
            json.WriteString("time", result.Time);
            json.WriteNumber("bytes", result.Bytes);
            json.WriteNumber("partitions", result.Partitions);
            json.WriteNumber("gossipGroups", result.GossipGroups);
            json.WriteStartArray("missingGossipMembers");
            foreach (int member in result.MissingGossipMembers)
                json.WriteNumberValue(member);
            json.WriteEndArray();
        });
    }

    /// <summary>Shows progress on standard error: as one changing line on a terminal, and otherwise as a line every two seconds.</summary>
    private sealed class ProgressLine : IProgress<QuorateBackupProgress>, IDisposable
    {
        private const int Width = 60;
        private readonly Stopwatch _sinceShown = Stopwatch.StartNew();

        public void Report(QuorateBackupProgress value)
        {
            if (_sinceShown.ElapsedMilliseconds < (Console.IsErrorRedirected ? 2_000 : 200))
                return;
            _sinceShown.Restart();
            string text = $"read {MemoryLimits.Text(value.BytesRead)} of about {MemoryLimits.Text(value.EstimatedBytes)}";
            Console.Error.Write(Console.IsErrorRedirected ? text + Environment.NewLine : $"\r{text, -Width}");
        }

        public void Dispose()
        {
            if (!Console.IsErrorRedirected)
                Console.Error.Write($"\r{"", Width}\r");
        }
    }
}

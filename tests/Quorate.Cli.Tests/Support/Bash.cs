namespace Quorate.Cli.Tests.Support;

/// <summary>Runs scripts with <c>pipefail</c> in one temporary directory, with the command under test on the path as <c>quorate</c>.</summary>
internal sealed class Bash : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly ChildOptions _options;

    /// <param name="servers">The connection string of the commands.</param>
    /// <param name="command">The executable; the default is <see cref="TestedCommand.Path"/>.</param>
    public Bash(string servers, string? command = null)
    {
        File.CreateSymbolicLink(Path.Join(Directory.CreateDirectory(PathOf("bin")).FullName, "quorate"), command ?? TestedCommand.Path);
        _options = new ChildOptions
        {
            WorkingDirectory = _directory.Path,
            Environment =
            [
                ("PATH", $"{PathOf("bin")}:{Environment.GetEnvironmentVariable("PATH")}"),
                ("QUORATE_SERVERS", servers),
                ("TMPDIR", Directory.CreateDirectory(PathOf("tmp")).FullName),
                ("SHELL", "/bin/bash"),
                ("TERM", "xterm"),
            ],
        };
    }

    /// <summary>Gets the names of the files in the working directory and in the temporary directory of the commands, in order.</summary>
    public string[] Files =>
        [
            .. Directory
                .GetFiles(_directory.Path)
                .Concat(Directory.GetFileSystemEntries(PathOf("tmp")))
                .Select(static path => Path.GetFileName(path))
                .Order(),
        ];

    public string PathOf(string name) => Path.Join(_directory.Path, name);

    public ProcessResult Run(string script) => ChildProcess.Run(Line(script), options: _options);

    /// <summary>Starts a script with its input open. Start it with <c>exec</c> to send signals to its command.</summary>
    public ChildProcess Start(string script) => ChildProcess.Start(Line(script), _options with { KeepInputOpen = true });

    /// <summary>Starts a script in a pseudoterminal, whose keyboard is the input of the returned process.</summary>
    public ChildProcess StartInTerminal(string script) =>
        ChildProcess.Start(
            ["script", "--quiet", "--flush", "--return", "--command", script, "/dev/null"],
            _options with
            {
                KeepInputOpen = true,
            }
        );

    public void Dispose() => _directory.Dispose();

    /// <summary>Restores the default action of all signals, some of which the test host ignores.</summary>
    private static string[] Line(string script) => ["env", "--default-signal", "bash", "-o", "pipefail", "-c", script];
}

using System.Security.Cryptography;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Runs commands with pipes, devices, links, terminals and closed descriptors (command-line.md §1, §2).</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class StreamTests(StreamTests.Data data) : IClassFixture<StreamTests.Data>, IDisposable
{
    private const string Serve = "quorate serve --storage memory --zookeeper 127.0.0.1:0 --http none";

    private readonly Bash _bash = new(data.Member.Servers);

    [Theory]
    [InlineData("export - --map big | head -c 1 >/dev/null", "Broken pipe")]
    [InlineData("map list big | head -c 1 >/dev/null", "Broken pipe")]
    [InlineData("map watch small | head -1 >/dev/null", "Broken pipe")]
    [InlineData("subscribe silent | true", "Broken pipe")]
    [InlineData("shell <<<$'map list big\\nmap put never k v' | true", "Broken pipe")]
    [InlineData("map get small k >/dev/full", "No space left on device")]
    [InlineData("status >&-", "Bad file descriptor")]
    [FullData("backup - | head -c 1 >/dev/null", "Broken pipe")]
    [FullData("backup - >&-", "Bad file descriptor")]
    [FullData("--version >&-", "Bad file descriptor")]
    [FullData("settings >/dev/full", "No space left on device")]
    [FullData("list --json >/dev/full", "No space left on device")]
    public void Output_that_cannot_be_written_fails_the_command(string command, string reason) =>
        Assert.Equal(
            new ProcessResult(1, "", $"quorate: cannot write to standard output: {reason}\n"),
            _bash.Run("timeout 20 quorate " + command)
        );

    [Fact]
    public void An_export_through_a_terminal_can_be_loaded()
    {
        _bash.Run("script -qec 'quorate export - --map small' /dev/null > file").AssertSuccess();

        _bash.Run("quorate load file --map copied --dry-run").AssertSuccess();
    }

    /// <summary>The reader takes what the first write has delivered, and exits.</summary>
    [Theory]
    [InlineData("status", "╯")]
    [InlineData("list", "small")]
    [InlineData("--help", "Example:")]
    [FullData("settings", "zookeeper")]
    public void A_short_output_is_written_at_once_so_that_a_reader_can_exit_early(string command, string end) =>
        Assert.Contains(end, _bash.Run($"quorate {command} | dd bs=64K count=1 status=none").AssertSuccess());

    [Theory]
    [InlineData("2>/dev/full")]
    [InlineData("2>&-")]
    public void An_error_that_cannot_be_written_keeps_its_exit_code(string redirection) =>
        Assert.Equal(3, _bash.Run("quorate map get small missing " + redirection).Code);

    /// <summary>dd makes the pipe nonblocking, and the writer starts when the command has created the copy of its input.</summary>
    [Fact]
    public void A_command_waits_for_nonblocking_input() =>
        _bash
            .Run(
                "{ until [ -s pid ] && ls -l /proc/$(<pid)/fd | grep -q '/tmp/tmp.*deleted'; do sleep 0.01; done; quorate export - --map small; }"
                    + " | { dd iflag=nonblock count=0 status=none; echo $BASHPID >pid; exec quorate load - --map late --dry-run; }"
            )
            .AssertSuccess();

    [Fact]
    public void A_key_whose_line_cannot_be_printed_is_not_lost() =>
        Assert.StartsWith(
            "1 127.0.0.1:7101 ",
            _bash.Run("! quorate keys new --id 1 --data d >/dev/full && quorate keys new --id 1 --data d").AssertSuccess()
        );

    [NeedsTheory(Needs.Root)]
    [InlineData("quorate user add bob --certificate --file d/file", "755", "640 1234:5678")]
    [InlineData("quorate backup d/file", "755", "600 1234:5678")]
    [InlineData("quorate backup d/file", "1770", "600 0:0")]
    [InlineData("quorate backup d/file", "1777", "600 0:0")]
    [InlineData("setpriv --bounding-set=-chown --inh-caps=-all --groups 5678 quorate backup d/file", "755", "600 0:5678")]
    public void A_replaced_file_keeps_its_owner_unless_any_user_could_have_created_it(string command, string mode, string expected)
    {
        _bash.Run($"set -e; mkdir -m {mode} d; touch d/file; chown 1234:5678 d/file; chmod 640 d/file; {command}").AssertSuccess();

        Assert.Equal(expected, _bash.Run("test -s d/file && stat -c '%a %u:%g' d/file").AssertSuccess().Trim());
    }

    /// <summary>Without the two capabilities, root obeys the mode of a directory.</summary>
    [NeedsTheory(Needs.Root)]
    [InlineData("backup drop/new"), InlineData("export --backup file --all drop/new")]
    [FullData("restore file --data drop/new"), FullData("keys new --id 1 --data drop/new")]
    public void A_directory_that_can_be_written_but_not_read_receives_the_result(string command) =>
        _bash
            .Run(
                "set -e; mkdir -m 300 drop; quorate backup file; "
                    + $"setpriv --bounding-set=-dac_override,-dac_read_search --inh-caps=-all quorate {command}; test -e drop/new"
            )
            .AssertSuccess();

    [Fact]
    public void Text_is_UTF_8_in_any_locale()
    {
        const string Script = "export LC_ALL=en_US.ISO-8859-1; quorate shell <<<$'map put text 鍵 値\\nmap list text\\nmap get text 無'";
        var (_, output, error) = _bash.Run(Script);
        Assert.EndsWith("\n鍵\t値\n", output);
        Assert.Contains("key 無 does not exist", error);
    }

    [Theory]
    [InlineData("backup", "backup verify")]
    [InlineData("export --map big", "load --dry-run --map copy")]
    public void Pipes_descriptors_and_links_receive_the_data_and_stay_what_they_are(string write, string read) =>
        _bash
            .Run(
                $"""
                set -e
                mkfifo pipe; timeout 20 quorate {read} pipe & quorate {write} pipe; test -p pipe; wait $!
                quorate {write} >(quorate {read} -); wait $!
                quorate {write} /dev/stdout >redirected; quorate {read} /dev/stdin <redirected
                mkdir -p a/b; ln -s a/b short; ln -s ../target short/link
                quorate {write} short/link; test -L short/link; quorate {read} <(cat a/target)
                """
            )
            .AssertSuccess();

    [Theory]
    [InlineData("mkfifo pid", "read id <pid", "test -p pid")]
    [InlineData("echo kept >other; ln -s other pid", "while test -L pid; do sleep 0.01; done; read id <pid", "grep -q kept other")]
    public void A_pid_file_can_be_a_pipe_and_never_replaces_the_target_of_a_link(string create, string read, string check) =>
        _bash.Run($"set -e; {create}; {Serve} --pid-file pid & {read}; test $id = $!; kill $!; wait $!; {check}").AssertSuccess();

    [Theory]
    [InlineData("quorate backup /dev/full", 1, "cannot write to /dev/full: No space left on device")]
    [InlineData("quorate export /dev/fd/7 --map small", 2, "cannot write to /dev/fd/7: it is closed")]
    [InlineData("quorate backup /dev/fd/typo", 2, "cannot write to /dev/fd/typo: there is no such device")]
    [InlineData("echo | TMPDIR=$PWD/bin/quorate quorate load -", 2, "cannot buffer standard input")]
    [InlineData("quorate load - </dev/null", 2, "Nothing was written")]
    [InlineData("mkfifo bin/users; timeout 20 quorate user add ann --file bin/users <<<secret", 2, "not a regular file")]
    [InlineData($"{Serve} --pid-file /dev/full", 2, "No space left on device")]
    [FullData("quorate backup verify - </dev/null", 1, "standard input: ")]
    [FullData("quorate backup bin", 1, "it is a directory")]
    [FullData("ln -s loop bin/loop; quorate backup bin/loop", 1, "symbolic links")]
    public void An_unusable_file_is_reported(string script, int code, string message) => AssertFailsCleanly(script, code, message);

    /// <summary>Only the native command starts with a closed standard input (docs/run/platforms.md).</summary>
    [Theory]
    [InlineData("quorate load - <&-", "cannot read standard input: it is closed")]
    [InlineData("quorate backup verify /dev/stdin <&-", "it is closed")]
    public void A_closed_standard_input_is_reported(string script, string message)
    {
        bool isNative = TestedCommand.IsNative;
        AssertFailsCleanly(script, isNative ? 2 : 137, isNative ? message : "Failed to create CoreCLR");
    }

    [Theory]
    [InlineData("quorate backup out")]
    [InlineData("quorate export out --map big")]
    [InlineData("quorate backup - 2>/dev/null | quorate restore - --data bin/d")]
    public void A_file_size_limit_is_reported_and_leaves_no_file(string command) =>
        AssertFailsCleanly($"export DOTNET_EnableWriteXorExecute=0; ulimit -f 100; {command}", 1, "ulimit -f");

    [Theory]
    [InlineData("quorate backup /dev/tty", "cannot be written to a terminal")]
    [InlineData("quorate backup verify -", "standard input is a terminal")]
    public void A_backup_is_not_exchanged_with_a_terminal(string command, string message)
    {
        using var terminal = _bash.StartInTerminal(command);
        Assert.Equal(2, terminal.WaitForExitCode(20));
        Assert.Contains(message, terminal.Output);
    }

    [Fact]
    public void An_export_can_be_pasted_into_a_terminal()
    {
        using var terminal = _bash.StartInTerminal("quorate load /dev/tty --dry-run --map pasted");
        terminal.WriteLine(_bash.Run("quorate export - --map small").AssertSuccess() + "\u0004"); // Ctrl-D
        Assert.Equal(0, terminal.WaitForExitCode(20));
    }

    [Theory]
    [InlineData(">out")]
    [InlineData("2>out")]
    [FullData("2>out | cat")]
    public void A_prompt_is_visible_when_a_stream_is_redirected(string redirection)
    {
        using var terminal = _bash.StartInTerminal("set -o pipefail; quorate delete map small " + redirection);
        terminal.WaitForOutput("Continue?", 20);
        terminal.WriteLine("no");
        Assert.Equal(2, terminal.WaitForExitCode());
    }

    public void Dispose() => _bash.Dispose();

    private void AssertFailsCleanly(string script, int code, string message)
    {
        var result = _bash.Run(script);
        Assert.Contains(message, result.Error);
        Assert.Equal(code, result.Code);
        Assert.Empty(_bash.Files);
    }

    /// <summary>A member with the map "small", and the map "big", which is larger than the buffer of a pipe.</summary>
    public sealed class Data : IAsyncLifetime
    {
        public ServedMember Member { get; } = new();

        public async Task InitializeAsync()
        {
            await using var client = QuorateClient.Create(Member.Servers);
            await client.GetMap<string, string>("small").SetAsync("k", "v");
            for (int i = 0; i < 20; i++)
                await client.GetMap<string, string>("big").SetAsync($"k{i}", RandomNumberGenerator.GetHexString(100_000));
        }

        public Task DisposeAsync()
        {
            Member.Dispose();
            return Task.CompletedTask;
        }
    }
}

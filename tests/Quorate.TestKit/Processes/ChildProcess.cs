using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.TestKit;

/// <summary>A process that a test has started. Disposing it terminates the process.</summary>
/// <remarks>
/// A shell records its process ID, redirects its output to files and replaces itself with the program, so the program never blocks on a
/// full pipe. The shell runs under <c>timeout</c> where that exists, so that the program also ends if the test process is killed.
/// </remarks>
public sealed partial class ChildProcess : IDisposable
{
    public const int SigInt = 2;
    public const int SigAbort = 6;
    public const int SigKill = 9;
    public const int SigTerm = 15;
    public static readonly int SigCont = OperatingSystem.IsLinux() ? 18 : 19;
    public static readonly int SigStop = OperatingSystem.IsLinux() ? 19 : 17;

    private const string TimeoutProgram = "/usr/bin/timeout";

    /// <summary>Variables of the test run that would change the behavior of <c>dotnet</c>, or be read as settings by a member.</summary>
    private static readonly string[] s_hiddenVariablePrefixes = ["MSBUILD", "VSTEST", "QUORATE_"];

    private static readonly HashSet<ChildProcess> s_undisposed = [];

    private readonly string _directory = Scratch.NewDirectory("process");
    private readonly string _commandLine;
    private readonly Process _process;

    private ChildProcess(IReadOnlyList<string> command, ChildOptions options)
    {
        _commandLine = string.Join(' ', command);
        _process = Process.Start(CreateStartInfo(command, options))!;
        lock (s_undisposed)
            s_undisposed.Add(this);
    }

    /// <summary>Gets all that the process has written to standard output so far.</summary>
    public string Output => Read("out");

    /// <summary>Gets all that the process has written to standard error so far.</summary>
    public string Error => Read("err");

    public bool HasExited => _process.HasExited;

    /// <summary>Gets the exit code, which is 128 plus the number of the signal if a signal ended the process.</summary>
    public int ExitCode => _process.ExitCode;

    /// <summary>Gets the process ID of the program.</summary>
    public int Pid
    {
        get
        {
            Wait.Until(() => Read("pid").EndsWith('\n'), $"the process has started: {_commandLine}");
            return int.Parse(Read("pid"));
        }
    }

    /// <summary>Starts a process.</summary>
    /// <param name="command">The program and its arguments.</param>
    public static ChildProcess Start(IReadOnlyList<string> command, ChildOptions? options = null) =>
        new(command, options ?? new ChildOptions());

    /// <summary>Runs a process and waits until it exits.</summary>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="seconds">The timeout, after which the process is terminated and the result has the exit code 124.</param>
    public static ProcessResult Run(IReadOnlyList<string> command, double seconds = Wait.Seconds, ChildOptions? options = null)
    {
        using var child = Start(command, (options ?? new ChildOptions()) with { LifetimeSeconds = (int)seconds + 5 });
        return child.WaitForExit(seconds)
            ? new ProcessResult(child.ExitCode, child.Output, child.Error)
            : new ProcessResult(124, child.Output, $"{child.Error}\n(did not exit within {seconds} s: {child._commandLine})");
    }

    /// <summary>Writes a line to standard input. Requires <see cref="ChildOptions.KeepInputOpen"/>.</summary>
    public void WriteLine(string line) => _process.StandardInput.WriteLine(line);

    /// <summary>Closes standard input. Requires <see cref="ChildOptions.KeepInputOpen"/>.</summary>
    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Sends a signal to the program, unless it has exited.</summary>
    public void Signal(int signal)
    {
        if (!HasExited)
            _ = SendSignal(Pid, signal);
    }

    /// <summary>Sends SIGKILL and waits until the process has exited.</summary>
    public void Kill()
    {
        Signal(SigKill);
        WaitForExitCode();
    }

    /// <summary>Waits until the process exits, and returns false if it is still running after the timeout.</summary>
    public bool WaitForExit(double seconds) => _process.WaitForExit(TimeSpan.FromSeconds(seconds));

    /// <summary>Waits until the process exits, and returns its exit code.</summary>
    /// <exception cref="TimeoutException">The process is still running after the timeout.</exception>
    public int WaitForExitCode(double seconds = Wait.Seconds) =>
        WaitForExit(seconds) ? ExitCode : throw new TimeoutException($"Still running after {seconds} s: {_commandLine}\n{Tail()}");

    /// <summary>Waits until standard output or standard error contains the text. Fails if the process exits first.</summary>
    public void WaitForOutput(string text, double seconds = 2 * Wait.Seconds) =>
        WaitUntil(() => HasPrinted(text), $"the output contains \"{text}\"", seconds);

    /// <inheritdoc cref="WaitForOutput"/>
    public Task WaitForOutputAsync(string text, double seconds = 2 * Wait.Seconds) =>
        WaitUntilAsync(() => HasPrinted(text), $"the output contains \"{text}\"", seconds);

    /// <summary>Waits for a condition that the process brings about. Fails, and shows the output, if the process exits first.</summary>
    public void WaitUntil(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = 2 * Wait.Seconds
    ) => Wait.Until(() => Check(condition, what), what, seconds, Tail);

    /// <inheritdoc cref="WaitUntil"/>
    public Task WaitUntilAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string what = "",
        double seconds = 2 * Wait.Seconds
    ) => Wait.UntilAsync(() => Check(condition, what), what, seconds, Tail);

    /// <summary>Returns the end of both output streams, for a failure message.</summary>
    public string Tail() => $"--- output\n{LastPart(Output)}\n--- error\n{LastPart(Error)}";

    /// <summary>Sends SIGTERM, and SIGKILL if the process does not exit within three seconds. The output remains readable.</summary>
    public void Dispose()
    {
        lock (s_undisposed)
            if (!s_undisposed.Remove(this))
                return;
        Signal(SigCont);
        Signal(SigTerm);
        if (!WaitForExit(3))
            Kill();
        _process.Dispose();
    }

    internal static void DisposeAll()
    {
        ChildProcess[] remaining;
        lock (s_undisposed)
            remaining = [.. s_undisposed];
        foreach (var child in remaining)
            child.Dispose();
    }

    private ProcessStartInfo CreateStartInfo(IReadOnlyList<string> command, ChildOptions options)
    {
        string input = options.KeepInputOpen ? "" : "</dev/null";
        string script = $"""echo $$ >"$0/pid"; exec "$@" {input} >>"$0/out" 2>>"$0/err" """;
        string[] watchdog = File.Exists(TimeoutProgram) ? [TimeoutProgram, "-k", "5", $"{options.LifetimeSeconds}"] : [];
        string[] line = [.. watchdog, "/bin/bash", "-c", script, _directory, .. command];
        var start = new ProcessStartInfo(line[0], line[1..])
        {
            WorkingDirectory = Directory.CreateDirectory(options.WorkingDirectory ?? Path.Join(_directory, "work")).FullName,
            RedirectStandardInput = options.KeepInputOpen,
        };
        foreach (string name in start.Environment.Keys.Where(IsHidden).ToArray())
            start.Environment.Remove(name);
        foreach (var (name, value) in options.Environment)
            start.Environment[name] = value;
        return start;
    }

    private static bool IsHidden(string variable) =>
        s_hiddenVariablePrefixes.Any(prefix => variable.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private bool HasPrinted(string text) => Output.Contains(text) || Error.Contains(text);

    private bool Check(Func<bool> condition, string what)
    {
        // Read first, because the process may fulfill the condition and exit between the two checks.
        bool hadExited = HasExited;
        if (condition())
            return true;
        if (hadExited)
            throw new InvalidOperationException($"The process exited with code {ExitCode}, and this is still false: {what}\n{Tail()}");
        return false;
    }

    private static string LastPart(string text) => text[^Math.Min(text.Length, 3000)..];

    private string Read(string name)
    {
        string path = Path.Join(_directory, name);
        if (!File.Exists(path))
            return "";
        using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);
}

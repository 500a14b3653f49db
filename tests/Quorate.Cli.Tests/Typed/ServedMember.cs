using System.Text.RegularExpressions;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Typed;

/// <summary>A member of `quorate serve` that keeps nothing, on free ports, with sessions that end soon.</summary>
public sealed partial class ServedMember : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly Command _command;

    public ServedMember()
        : this([]) { }

    internal ServedMember(params string[] settings)
    {
        _command = Command.Start([
            "serve",
            "--data",
            Path.Combine(_directory.Path, "data"),
            "--zookeeper",
            "127.0.0.1:0",
            "--http",
            "127.0.0.1:0",
            "--storage",
            "memory",
            "--set",
            "minSessionTimeout=500",
            .. settings,
        ]);
        _command.WaitFor(output => Ready().IsMatch(output));
        var ready = Ready().Match(_command.Out);
        (Servers, Http) = (ready.Groups[1].Value, ready.Groups[2].Value);
    }

    public string Servers { get; }

    public string Http { get; }

    internal void Kill() => _command.Signal(Signals.Kill);

    /// <summary>Asks it to end, and answers with its exit code.</summary>
    internal int Stop()
    {
        _command.Signal(Signals.Term);
        return _command.WaitForEnd(30);
    }

    /// <summary>Runs a command against this member.</summary>
    internal (int Code, string Out, string Error) Run(params string[] arguments) => Command.Run(WithServers(arguments));

    /// <summary>The same words, with this member as --servers; a -- ends the options.</summary>
    internal string[] WithServers(string[] arguments, string more = "")
    {
        int end = Array.IndexOf(arguments, "--");
        string[] servers = ["--servers", Servers + more];
        return end < 0 ? [.. arguments, .. servers] : [.. arguments[..end], .. servers, .. arguments[end..]];
    }

    public void Dispose()
    {
        _command.Dispose();
        _directory.Dispose();
    }

    [GeneratedRegex(@"ready: id=1 zookeeper=(\S+) http=(\S+)")]
    private static partial Regex Ready();
}

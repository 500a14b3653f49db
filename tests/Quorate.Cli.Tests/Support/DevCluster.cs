using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Commands;

namespace Quorate.Cli.Tests.Support;

/// <summary>Provides a directory and free ports for <c>quorate dev</c>, and reads its output.</summary>
/// <param name="size">The largest number of members. Member N uses the Nth port of each range.</param>
internal sealed partial class DevCluster(int size) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _firstPeerPort = Ports.FreeRange(size);
    private readonly int _firstClientPort = Ports.FreeRange(size);
    private readonly int _firstHttpPort = Ports.FreeRange(size);

    public string Data => _directory.Path;

    /// <summary>Returns how often members have reported that they are ready. A restarted member counts again.</summary>
    public static int CountReady(ChildProcess dev) => ReadyLine().Count(dev.Output);

    /// <summary>Returns the member ID and the process ID of each start, in order.</summary>
    public static (int Id, int Pid)[] Starts(ChildProcess dev) =>
        [.. StartLine().Matches(dev.Output).Select(static line => (NumberOf(line.Groups[1]), NumberOf(line.Groups[2])))];

    /// <summary>Sends SIGKILL to the first process of a member.</summary>
    public static void Kill(ChildProcess dev, int id) => Assert.True(Signals.Send(Starts(dev).First(s => s.Id == id).Pid, Signals.Kill));

    public Address ClientAddress(int id) => new("127.0.0.1", _firstClientPort + id - 1);

    public string HttpAddress(int id) => $"127.0.0.1:{_firstHttpPort + id - 1}";

    /// <summary>Starts <c>quorate dev</c> with further arguments. The caller disposes the process.</summary>
    public ChildProcess Start(params string[] arguments) => TestedCommand.Start(Command(arguments));

    /// <summary>Returns the arguments of <c>quorate dev</c> with this directory and these ports, followed by further ones.</summary>
    public string[] Command(params string[] arguments)
    {
        string[] ports = $"--zookeeper-port {_firstClientPort} --peer-port {_firstPeerPort} --http-port {_firstHttpPort}".Split(' ');
        return ["dev", "--data", Data, .. ports, .. arguments];
    }

    public void Dispose() => _directory.Dispose();

    private static int NumberOf(Group digits) => int.Parse(digits.Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^n\d +\| ready: ", RegexOptions.Multiline)]
    private static partial Regex ReadyLine();

    [GeneratedRegex(@"^n(\d) +\| started, pid (\d+)", RegexOptions.Multiline)]
    private static partial Regex StartLine();
}

namespace Quorate.TestKit;

/// <summary>Runs the program in <c>tests/Quorate.TestKit.Application</c> in a <see cref="MisbehavingHost"/>, on the runtime of the tests.</summary>
public sealed class TestApplication : IDisposable
{
    private readonly MisbehavingHost _host;
    private int _commands;

    /// <param name="settings">
    /// The configuration: <c>ConnectionStrings:quorate=...</c> for a client, or <c>Quorate:Join=...</c> and so on for an embedded member.
    /// </param>
    public TestApplication(params string[] settings)
        : this(new MisbehavingHost(), settings) { }

    public TestApplication(MisbehavingHost host, params string[] settings)
        : this(host, [], settings) { }

    public TestApplication(MisbehavingHost host, (string, string)[] environment, params string[] settings)
    {
        _host = host;
        const string Name = "Quorate.TestKit.Application";
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        string program = Checkout.PathOf($"tests/{Name}/bin/{output.Parent!.Name}/{output.Name}/{Name}.dll");
        Process = ChildProcess.Start(
            [Environment.ProcessPath!, program, .. settings],
            new ChildOptions { Environment = [.. _host.Environment, .. environment], KeepInputOpen = true }
        );
    }

    /// <summary>Gets the process. Its standard output has the events, and its standard error the log.</summary>
    public ChildProcess Process { get; }

    /// <inheritdoc cref="MisbehavingHost.SetAsync"/>
    public async Task MisbehaveAsync(Misbehavior misbehavior)
    {
        if (await Record.ExceptionAsync(() => _host.SetAsync(misbehavior)) is { } failure)
            throw new InvalidOperationException("The application does not respond.\n" + Process.Tail(), failure);
    }

    /// <summary>Runs one of the program's commands, and fails if the command throws.</summary>
    public async Task RunAsync(string command)
    {
        Process.WriteLine(command);
        await Process.WaitForOutputAsync($"command {++_commands} ");
        Assert.True(Count($"command {_commands} succeeded") == 1, Process.Tail());
    }

    /// <summary>Returns the heap's size after a full collection, the numbers of threads and descriptors, and a member's gauges.</summary>
    public async Task<Dictionary<string, long>> MeasureAsync()
    {
        await RunAsync("measure");
        string line = Process.Output.Split('\n').Last(static line => line.Contains("heap="));
        return line.Split(' ')
            .Select(static pair => pair.Split('='))
            .ToDictionary(static pair => pair[0], static pair => long.Parse(pair[1]));
    }

    /// <summary>Returns how often the program has printed an event.</summary>
    public int Count(string line) => Process.Output.Split('\n').Count(printed => printed == line);

    /// <summary>Waits until the program has printed an event at least this often.</summary>
    public Task WaitForAsync(string line, int count = 1) =>
        Process.WaitUntilAsync(() => Count(line) >= count, $"the application has printed \"{line}\" {count} times", Wait.Seconds);

    public bool HasThread(string name) => ChildProcess.Run(["sh", "-c", $"cat /proc/{Process.Pid}/task/*/comm"]).Output.Contains(name);

    /// <summary>Waits until the runtime has ended its idle threads of a name.</summary>
    public async Task WaitForIdleThreadAsync(string name)
    {
        using var timeout = new CancellationTokenSource(Wait.Timeout);
        while (HasThread(name))
            await Task.Delay(250, timeout.Token);
    }

    public void Dispose()
    {
        _host.Dispose();
        Process.Dispose();
    }
}

using System.Diagnostics;
using System.Threading.Channels;

namespace Samples.Tests;

/// <summary>Runs a sample as a process. Disposing it kills the process, which simulates a crash.</summary>
internal sealed class Sample : IDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private bool _isOver;

    /// <summary>Starts the sample with the specified connection strings.</summary>
    public Sample(string name, params (string Name, string Value)[] connectionStrings)
        : this(name, [], connectionStrings) { }

    public Sample(string name, string[] arguments, params (string Name, string Value)[] connectionStrings)
    {
        string built = AppContext.BaseDirectory.Replace("Samples.Tests", name, StringComparison.Ordinal);
        var start = new ProcessStartInfo("dotnet", [Path.Combine(built, name + ".dll"), .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            WorkingDirectory = built,
        };
        foreach (var (key, value) in connectionStrings)
            start.Environment["ConnectionStrings__" + key] = value;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is not null)
                _lines.Writer.TryWrite(line.Data.Trim());
            else
                _lines.Writer.Complete();
        };
        _process.Start();
        _process.BeginOutputReadLine();
    }

    /// <summary>Writes a line to the sample's standard input.</summary>
    public void Type(string line) => _process.StandardInput.WriteLine(line);

    /// <summary>Waits for the next output line that contains the words, and returns the text after them.</summary>
    public async Task<string> HearAsync(string words)
    {
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var heard = new List<string>();
        try
        {
            await foreach (string line in _lines.Reader.ReadAllAsync(late.Token))
            {
                heard.Add(line);
                int at = line.IndexOf(words, StringComparison.Ordinal);
                if (at >= 0)
                    return line[(at + words.Length)..].Trim();
            }
        }
        catch (OperationCanceledException)
        {
            heard.Add("(timed out after one minute)");
        }
        throw new InvalidOperationException($"The sample never printed \"{words}\". Its output was:\n{string.Join('\n', heard)}");
    }

    public void Dispose()
    {
        if (_isOver)
            return;
        _isOver = true;
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}

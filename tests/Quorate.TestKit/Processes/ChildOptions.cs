namespace Quorate.TestKit;

/// <summary>Describes how a <see cref="ChildProcess"/> is started.</summary>
public sealed record ChildOptions
{
    /// <summary>Gets the working directory. The default is a new, empty directory.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>Gets additional environment variables.</summary>
    public IReadOnlyList<(string Name, string Value)> Environment { get; init; } = [];

    /// <summary>Gets a value that indicates whether the test writes to standard input. Otherwise, the input is empty.</summary>
    public bool KeepInputOpen { get; init; }

    /// <summary>Gets the time after which the process is terminated, even if the test process was killed in the meantime.</summary>
    public int LifetimeSeconds { get; init; } = 1800;
}

namespace Quorate.Simulation.Scenarios;

/// <summary>A machine with a script-driven client of either wire protocol.</summary>
internal interface IScriptedClient
{
    string Name { get; }

    /// <summary>The machine's number on the network.</summary>
    int Machine { get; }

    /// <summary>Whether a request is still unanswered.</summary>
    bool Waits { get; }

    bool IsConnected { get; }

    /// <summary>All sessions so far. The last is the current one.</summary>
    List<long> Sessions { get; }

    void Do(CommandTokens tokens);

    /// <summary>Parses a condition. The function returns the reason why it does not hold, or null if it holds.</summary>
    Func<string?> Condition(CommandTokens tokens);

    /// <summary>Pauses the process, as SIGSTOP does.</summary>
    void PauseFor(long micros);

    /// <summary>Suspends the machine, including its monotonic clock, so that the client does not notice.</summary>
    void SleepFor(long micros);
}

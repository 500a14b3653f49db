namespace Quorate.Simulation.Scenarios;

/// <summary>A machine with a script-driven client of either wire protocol.</summary>
internal interface IScriptedClient
{
    string Name { get; }

    /// <summary>Its number on the network.</summary>
    int Machine { get; }

    /// <summary>Something that it asked for is not answered.</summary>
    bool Waits { get; }

    bool IsConnected { get; }

    /// <summary>Sessions that it had; the last one is the present one.</summary>
    List<long> Sessions { get; }

    void Do(CommandTokens tokens);

    /// <summary>What can be expected of it: tells what is missing, or null when it is so.</summary>
    Func<string?> Condition(CommandTokens tokens);

    /// <summary>SIGSTOP.</summary>
    void PauseFor(long micros);

    /// <summary>Its machine is suspended.</summary>
    void SleepFor(long micros);
}

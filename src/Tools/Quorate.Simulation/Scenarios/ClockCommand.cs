using Quorate.Simulation.Served;

namespace Quorate.Simulation.Scenarios;

/// <summary>Implements the scenario command <c>clock ahead|back TIME MEMBER...</c>, which makes wall clocks jump.</summary>
internal static class ClockCommand
{
    public static bool TryRun(string verb, CommandTokens tokens, Func<string, SimMember> memberOf)
    {
        if (verb != "clock")
            return false;
        int sign = tokens.Next("ahead or back") switch
        {
            "ahead" => 1,
            "back" => -1,
            _ => throw new ScenarioException($"a clock jumps ahead or back: {tokens.Line}"),
        };
        long millis = sign * tokens.Micros() / Instant.MicrosPerMilli;
        foreach (string name in tokens.Rest())
            memberOf(name).Clock.WallOffsetMillis += millis;
        return true;
    }
}

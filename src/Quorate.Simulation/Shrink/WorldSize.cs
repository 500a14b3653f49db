using System.Globalization;

namespace Quorate.Simulation.Shrink;

/// <summary>The size of a failing run, which shrinking tries to reduce.</summary>
/// <param name="Faults">Faults that strike.</param>
/// <param name="Clients">Clients.</param>
/// <param name="Turns">Turns in which a client asks for something.</param>
/// <param name="Micros">World time until the promise breaks.</param>
internal readonly record struct WorldSize(int Faults, int Clients, int Turns, long Micros)
{
    public string To(in WorldSize smaller) => string.Create(CultureInfo.InvariantCulture,
        $"faults {Faults} -> {smaller.Faults}, clients {Clients} -> {smaller.Clients}, their turns {Turns} -> {smaller.Turns}, {Micros / 1e6:0.00} s -> {smaller.Micros / 1e6:0.00} s");

    internal static WorldSize Of(WorldScript script, long micros)
    {
        int turns = 0;
        foreach (var (_, of) in script.Clients!) turns += of.Count;
        return new WorldSize(script.Faults.Count, script.Clients.Count, turns, micros);
    }
}

using System.Globalization;

namespace Quorate.Simulation.Shrink;

/// <summary>The size of a failing run: its faults, clients and active client turns, and the time until the violation.</summary>
internal readonly record struct WorldSize(int Faults, int Clients, int Turns, long Micros)
{
    public string To(in WorldSize smaller) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"faults {Faults} -> {smaller.Faults}, clients {Clients} -> {smaller.Clients}, their turns {Turns} -> {smaller.Turns}, {Micros / 1e6:0.00} s -> {smaller.Micros / 1e6:0.00} s"
        );

    internal static WorldSize Of(WorldScript script, long micros) =>
        new(script.Faults.Count, script.Clients!.Count, script.Clients.Values.Sum(static turns => turns.Count), micros);
}

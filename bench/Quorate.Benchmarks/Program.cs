using BenchmarkDotNet.Running;

namespace Quorate.Benchmarks;

/// <summary>The micro level: `dotnet run -c Release --project bench/Quorate.Benchmarks -- --filter '*'`; the simulator's speed: the same with `-- worlds` (<see cref="WorldSpeed"/>). The system is measured by `./quorate bench`.</summary>
public static class Program
{
    public static int Main(string[] args)
    {
        if (args is ["worlds", ..])
            return WorldSpeed.Measure(args.Length > 1 ? args[1] : "");
        BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
        return 0;
    }
}

// These tests build and run the benchmarks, so only ./test --all runs them.
[assembly: AssemblyTrait("Tier", "Slow")]

// These tests run the compiler, so only ./test --all runs them.
[assembly: AssemblyTrait("Tier", "Slow")]

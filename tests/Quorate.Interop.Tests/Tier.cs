// These tests start real processes, so only ./test --all runs them.
[assembly: AssemblyTrait("Tier", "Slow")]

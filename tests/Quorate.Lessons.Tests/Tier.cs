// These tests run every lesson in two builds, so only ./test --all runs them.
[assembly: AssemblyTrait("Tier", "Slow")]

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Runs the tests that measure the memory of the whole process while no other test runs.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class NonParallelCollection
{
    public const string Name = "non-parallel";
}

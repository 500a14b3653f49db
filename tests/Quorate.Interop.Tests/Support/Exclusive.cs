namespace Quorate.Interop.Tests.Support;

/// <summary>The collection of the tests that depend on short timeouts. They run after the others, one at a time.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class Exclusive
{
    public const string Name = "exclusive";
}

namespace Quorate.Interop.Tests.Kazoo;

/// <summary>Three members that the tests of third-party clients share. They start when a test first needs them.</summary>
public sealed class ThreeMembers : IDisposable
{
    private readonly Lazy<Ensemble> _ensemble = new(() => ServerUnderTest.Start(3, new ClusterOptions { ElectionTimeoutMs = 500 }));

    internal Ensemble Ensemble => _ensemble.Value;

    public void Dispose()
    {
        if (_ensemble.IsValueCreated)
            _ensemble.Value.Dispose();
    }
}

[CollectionDefinition(Name)]
public sealed class ForeignClients : ICollectionFixture<ThreeMembers>
{
    public const string Name = "third-party clients";
}

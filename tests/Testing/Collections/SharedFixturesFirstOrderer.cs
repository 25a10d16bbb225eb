using Xunit.Sdk;
using Xunit.v3;

namespace Cavra.Actors.Testing.Collections;

/// <summary>
/// Starts the collections that share a fixture before the single classes. They are the longest, and would leave a core idle if they started
/// last.
/// </summary>
public sealed class SharedFixturesFirstOrderer : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection => [.. testCollections.OrderBy(collection => collection.TestCollectionClassName is null)];
}

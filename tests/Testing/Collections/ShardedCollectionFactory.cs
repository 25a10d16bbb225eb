using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Cryptography;
using Xunit.v3;

namespace Cavra.Actors.Testing.Collections;

/// <summary>
/// Creates xUnit's usual collections, but splits those that have a <see cref="ShardsAttribute"/>. A class's shard depends only on its name,
/// so that it has the same neighbors in every run.
/// </summary>
public sealed class ShardedCollectionFactory(IXunitTestAssembly testAssembly) : IXunitTestCollectionFactory
{
    private readonly CollectionPerClassTestCollectionFactory _unsharded = new(testAssembly);
    private readonly ConcurrentDictionary<string, IXunitTestCollection> _shardsByName = new(StringComparer.Ordinal);

    public string DisplayName => "collection-per-class, with shards";

    public IXunitTestCollection Get(Type testClass)
    {
        var collection = _unsharded.Get(testClass);
        if (collection.CollectionDefinition?.GetCustomAttribute<ShardsAttribute>() is not { } shards) return collection;
        var shard = SHA256.HashData(Encoding.UTF8.GetBytes(testClass.Name))[0] % shards.Count;
        return _shardsByName.GetOrAdd(
            $"{collection.TestCollectionDisplayName}, shard {shard + 1}",
            name => new XunitTestCollection(testAssembly, collection.CollectionDefinition, collection.DisableParallelization, name));
    }
}

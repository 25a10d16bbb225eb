using Cavra.Actors.Testing.Collections;

[assembly: CollectionBehavior(typeof(ShardedCollectionFactory))]
[assembly: TestCollectionOrderer(typeof(SharedFixturesFirstOrderer))]

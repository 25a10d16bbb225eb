namespace Cavra.Actors.Testing.Collections;

/// <summary>
/// Splits a test collection into parts that run in parallel, each with its own fixture. The tests of one part still run one at a time. The
/// assembly must use <see cref="ShardedCollectionFactory"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ShardsAttribute(int count) : Attribute
{
    public int Count { get; } = count;
}

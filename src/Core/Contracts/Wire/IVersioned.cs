namespace Cavra.Actors.Wire;

/// <summary>A stored resource with a version number, which clients receive as the <c>ETag</c>.</summary>
public interface IVersioned
{
    /// <summary>The version number, which increases with every change.</summary>
    long Version { get; }
}

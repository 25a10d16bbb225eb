namespace Cavra.Actors.Wire;

/// <summary>Something stored whose version says which change it is from: clients get it as <c>ETag</c>.</summary>
public interface IVersioned
{
    /// <summary>Grows with each change.</summary>
    long Version { get; }
}

namespace Cavra.Actors.Queries;

/// <summary>
/// Stores the already encrypted keys that protect the console's cookies. The methods are synchronous because ASP.NET Core Data Protection,
/// which reads the keys at startup and once a day, has no async API.
/// </summary>
public interface IConsoleKeyStore
{
    /// <summary>Returns all keys, regardless of which server created them.</summary>
    IReadOnlyCollection<string> ReadAll();

    /// <summary>Adds a key. An existing key is left unchanged.</summary>
    void Add(string name, string sealedKey);
}

namespace Cavra.Actors.Queries;

/// <summary>
/// The keys of the console's cookies, as text that is encrypted already. Without async: ASP.NET Core's data protection, which asks for them at the
/// start and once a day, has none.
/// </summary>
public interface IConsoleKeys
{
    /// <summary>All keys, of whichever host made them.</summary>
    IReadOnlyCollection<string> ReadAll();

    /// <summary>Adds a key; one that is there already stays as it is.</summary>
    void Add(string name, string sealedKey);
}

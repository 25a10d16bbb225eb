namespace Cavra.Actors.Runbooks;

/// <summary>
/// Calls a runbook catalog that may be active on a silo of the previous release during a rolling upgrade. That silo throws
/// <see cref="TypeLoadException"/> for methods that it does not know.
/// </summary>
public static class RunbookCatalogUpgradeExtensions
{
    /// <summary>
    /// Invokes a method that the previous release does not have. If the call fails, this first calls a method that every release has and
    /// then retries. Every call carries the interface version, so Orleans moves the outdated grain to a silo that supports that version.
    /// </summary>
    public static async Task<T> InvokeOnCurrentReleaseAsync<T>(this IRunbookCatalog catalog, Func<IRunbookCatalog, Task<T>> call)
    {
        try
        {
            return await call(catalog);
        }
        catch (TypeLoadException)
        {
            await catalog.ListRunbooksAsync();
            return await call(catalog);
        }
    }
}

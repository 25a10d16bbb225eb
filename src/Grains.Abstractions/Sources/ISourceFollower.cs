namespace Cavra.Actors.Sources;

/// <summary>Syncs one Git repository, keyed by <see cref="SourceKey"/>. Only one server polls the repository at a time.</summary>
[Alias("cavra.ISourceFollower")]
public interface ISourceFollower : IGrainWithStringKey
{
    /// <summary>Checks the repository for a new commit and imports it.</summary>
    /// <param name="rest">
    /// Skips the check if the last one was within this interval. Null forces a check, for example when a user is waiting or a push was
    /// reported.
    /// </param>
    /// <returns>True if the sync finished; false if a long sync is still running in the background.</returns>
    [AlwaysInterleave, Alias("Look")]
    Task<bool> Look(TimeSpan? rest);

    /// <summary>Signals that the repository may have a new commit. The caller does not wait for the sync.</summary>
    [OneWay, AlwaysInterleave, Alias("Pushed")]
    Task Pushed();
}

/// <summary>Formats and parses the keys of the grains that sync Git repositories.</summary>
public static class SourceKey
{
    /// <summary>Returns the key <c>tenant/name</c>. Source names never contain a slash.</summary>
    public static string Of(Identity.TenantId tenant, string name) => $"{tenant.Value}/{name}";

    public static (Identity.TenantId Tenant, string Name) Read(string key)
    {
        var slash = key.LastIndexOf('/');
        return (new Identity.TenantId(key[..slash]), key[(slash + 1)..]);
    }
}

namespace Cavra.Actors.Sources;

/// <summary>Syncs one Git repository, keyed by <see cref="SourceGrainKey"/>. Only one server polls the repository at a time.</summary>
[Alias("cavra.ISourceFollower")]
public interface ISourceFollower : IGrainWithStringKey
{
    /// <summary>Checks the repository for a new commit and imports it.</summary>
    /// <param name="minInterval">
    /// Skips the check if the last one was within this interval. Null forces a check, for example when a user is waiting or a push was
    /// reported.
    /// </param>
    /// <returns>True if the sync finished; false if a long sync is still running in the background.</returns>
    [AlwaysInterleave, Alias("Look")]
    Task<bool> SyncRepositoryAsync(TimeSpan? minInterval);

    /// <summary>Signals that the repository may have a new commit. The caller does not wait for the sync.</summary>
    [OneWay, AlwaysInterleave, Alias("Pushed")]
    Task OnPushReceivedAsync();
}

/// <summary>Formats and parses the keys of the grains that sync Git repositories.</summary>
public static class SourceGrainKey
{
    /// <summary>Returns the key <c>tenant/name</c>. Source names never contain a slash.</summary>
    public static string Create(Identity.TenantId tenant, string name) => $"{tenant.Value}/{name}";

    public static (Identity.TenantId Tenant, string Name) Parse(string key)
    {
        var slash = key.LastIndexOf('/');
        return (new Identity.TenantId(key[..slash]), key[(slash + 1)..]);
    }
}

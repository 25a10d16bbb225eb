namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Tells a session that its lost worker went silent instead of closing its connection. The flag travels in the request context, so that the grain
/// interface stays compatible with silos of the previous release.
/// </summary>
internal static class SilentWorkerContext
{
    private const string Key = "cavra.worker-silent";

    /// <summary>The flag of the current grain call.</summary>
    public static bool IsSilent => RequestContext.Get(Key) is true;

    /// <summary>Makes a grain call that carries the flag.</summary>
    public static Task CallAsync(bool isSilent, Func<Task> call)
    {
        RequestContext.Set(Key, isSilent);
        try
        {
            return call();
        }
        finally
        {
            RequestContext.Remove(Key);
        }
    }
}

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Carries a flag to a session that says whether its lost worker went silent instead of closing its connection. The flag travels in the
/// request context, so that the grain interface stays compatible with silos of the previous release.
/// </summary>
internal static class SilentWorkerContext
{
    private const string Key = "cavra.worker-silent";

    /// <summary>Whether the current grain call reports a worker that went silent.</summary>
    public static bool IsSilent => RequestContext.Get(Key) is true;

    /// <summary>Makes a grain call with the flag set in its request context.</summary>
    public static Task CallWithSilentFlagAsync(bool isSilent, Func<Task> call)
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

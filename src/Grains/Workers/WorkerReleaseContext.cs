namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Carries a reconnected worker's version to a session. It travels in the request context, so that the grain interface stays compatible
/// with silos of the previous release.
/// </summary>
internal static class WorkerReleaseContext
{
    private const string Key = "cavra.worker-release";

    /// <summary>The version of the worker that the current grain call reports, or null if it is unknown.</summary>
    public static string? Release => RequestContext.Get(Key) as string;

    /// <summary>Makes a grain call with the version in its request context.</summary>
    public static Task CallWithReleaseAsync(string? release, Func<Task> call)
    {
        if (release is not null) RequestContext.Set(Key, release);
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

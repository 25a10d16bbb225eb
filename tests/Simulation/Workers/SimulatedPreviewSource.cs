namespace Cavra.Actors.Simulation;

/// <summary>Provides preview results that change every minute, as they do on hosts that others also modify.</summary>
internal static class SimulatedPreviewSource
{
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromMinutes(1);

    /// <summary>Returns the result that a preview produces at the given time.</summary>
    public static string GetPreviewResult(DateTimeOffset now) => (now.Ticks / ChangeInterval.Ticks).ToString(CultureInfo.InvariantCulture);
}

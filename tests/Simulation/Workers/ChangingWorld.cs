namespace Cavra.Actors.Simulation;

/// <summary>Provides preview results that change every few minutes, as they do on hosts that others also modify.</summary>
internal static class ChangingWorld
{
    private static readonly TimeSpan Turn = TimeSpan.FromMinutes(7);

    /// <summary>Returns the result that a preview produces at the given time.</summary>
    public static string Effect(DateTimeOffset now) => (now.Ticks / Turn.Ticks).ToString(CultureInfo.InvariantCulture);
}

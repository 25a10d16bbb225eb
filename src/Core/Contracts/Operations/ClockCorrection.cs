namespace Cavra.Actors.Operations;

/// <summary>Recognizes the stored times that a wrong clock has left in the future (docs/reference/wrong-clock.md).</summary>
public static class ClockCorrection
{
    /// <summary>As in cron, a correction of up to three hours is small: stored deadlines just pass that much later.</summary>
    public static readonly TimeSpan MaxSmall = TimeSpan.FromHours(3);

    /// <summary>Returns whether something is recorded as having happened at a time that is still far away.</summary>
    public static bool IsFarAhead(DateTimeOffset? time, DateTimeOffset now) => time - now > MaxSmall;
}

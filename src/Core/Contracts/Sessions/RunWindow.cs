namespace Cavra.Actors.Sessions;

/// <summary>The period in which a run must make its first change. A run that has started may finish after it.</summary>
/// <param name="StartAt">When the run starts.</param>
/// <param name="StartBy">When the run fails if it has not started.</param>
[GenerateSerializer, Alias("cavra.run-window"), Immutable]
public sealed record RunWindow(DateTimeOffset StartAt, DateTimeOffset StartBy)
{
    public static readonly TimeSpan DefaultLength = TimeSpan.FromHours(1);

    public static readonly TimeSpan MaxLength = TimeSpan.FromDays(1);

    public static readonly TimeSpan MaxDelay = TimeSpan.FromDays(30);

    /// <summary>Returns a phrase such as <c>between 2027-01-05 02:00 and 03:00 UTC</c>.</summary>
    public string Describe()
    {
        var endFormat = StartAt.UtcDateTime.Date == StartBy.UtcDateTime.Date ? "HH:mm" : "yyyy-MM-dd HH:mm";
        var end = StartBy.UtcDateTime.ToString(endFormat, CultureInfo.InvariantCulture);
        return string.Create(CultureInfo.InvariantCulture, $"between {StartAt.UtcDateTime:yyyy-MM-dd HH:mm} and {end} UTC");
    }
}

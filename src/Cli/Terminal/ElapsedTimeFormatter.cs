namespace Cavra.Actors.Cli.Terminal;

/// <summary>Formats durations as the web console does: <c>83 ms</c>, <c>4.2 s</c>, <c>3 min 05 s</c>, <c>2 h 10 min</c>.</summary>
internal static class ElapsedTimeFormatter
{
    internal static string FormatMilliseconds(long? milliseconds)
    {
        var time = TimeSpan.FromMilliseconds(milliseconds ?? 0);
        return time switch
        {
            { TotalSeconds: < 1 } => $"{time.TotalMilliseconds:0} ms",
            { TotalSeconds: < 10 } => string.Create(CultureInfo.InvariantCulture, $"{Math.Floor(time.TotalSeconds * 10) / 10:0.0} s"),
            { TotalMinutes: < 1 } => $"{time.Seconds} s",
            { TotalHours: < 1 } => $"{time.Minutes} min {time.Seconds:00} s",
            _ => $"{(int)time.TotalHours} h {time.Minutes:00} min",
        };
    }
}
